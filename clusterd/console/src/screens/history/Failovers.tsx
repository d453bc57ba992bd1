// One failover in detail, beside the other ones on a common scale.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Failover } from "../../api/cluster-types";
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { linkTo } from "../../state/route";
import { capitalised, duration } from "../../ui/format";
import { Card, Notice, Prose, Search, Time, useFirst, WhenLoaded } from "../../ui/parts";
import { State } from "../../ui/State";
import { StackedBar, totalMs, Waterfall } from "./timelines";

function journey(failover: Failover): string {
  return `${failover.group}: ${failover.from ?? "no owner"} → ${failover.to ?? "no owner"}`;
}

function Detail({ failover, all }: { failover: Failover; all: Failover[] }) {
  const others = all.filter((other) => other.group === failover.group && other.id !== failover.id && !other.problem);
  return (
    <Card title={journey(failover)} tools={<a href={linkTo("group", failover.group)}>Open {failover.group}</a>}>
      <p class="muted">
        <Time value={failover.start} /> · <Prose text={failover.cause} /> · {failover.outcome ?? "outcome not recorded"} ·{" "}
        {failover.id}
      </p>
      {failover.problem ? (
        <Notice tone="bad">
          <div>
            <p class="strong">{capitalised(failover.outcome ?? "not completed")}</p>
            <Prose text={failover.problem} />
          </div>
        </Notice>
      ) : (
        <div class="figures">
          <div class="figure">
            <p class="muted small">Clients waited</p>
            <p class="figure-value">{failover.client_ms === null ? "not measured" : duration(failover.client_ms)}</p>
          </div>
          <div class="figure">
            <p class="muted small">All phases</p>
            <p class="figure-value">{duration(totalMs(failover))}</p>
          </div>
        </div>
      )}
      <Waterfall failover={failover} others={others} />
    </Card>
  );
}

function Comparison({ all, selected }: { all: Failover[]; selected: Failover }) {
  const [search, setSearch] = useState("");
  const matching = all.filter((each) =>
    `${journey(each)} ${each.cause} ${each.outcome ?? ""}`.toLowerCase().includes(search.toLowerCase()),
  );
  const [shown, more] = useFirst(matching, 15, 50);
  const scaleMs = Math.max(...shown.map(totalMs));
  return (
    <Card title="All failovers and moves" tools={<Search label="Filter by group or cause" value={search} onChange={setSearch} />}>
      {shown.length === 0 && <p class="muted">No failover matches.</p>}
      <ul>
        {shown.map((failover) => (
          <li key={failover.id}>
            <a class="failover" href={linkTo("history", "failovers", failover.id)} aria-current={failover === selected}>
              <strong>{journey(failover)}</strong>
              <span class="number">
                {failover.problem ? <State tone="bad" label={failover.outcome ?? "not completed"} /> : duration(totalMs(failover))}
              </span>
              <StackedBar failover={failover} scaleMs={scaleMs} />
              <span class="muted small">
                <Time value={failover.start} /> · <Prose text={failover.cause} />
              </span>
            </a>
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}

export function Failovers({ id }: { id: string | undefined }) {
  // The client's downtime is added to a record a moment after the last event.
  const loaded = useJson("v1/failovers", { when: useEventMark(), everyMs: 3000 });
  const detail = useRef<HTMLDivElement>(null);
  useEffect(() => {
    detail.current?.scrollIntoView({ block: "nearest" });
  }, [id]);
  return (
    <WhenLoaded loaded={loaded}>
      {({ failovers }) => {
        const all = failovers.toReversed();
        const selected = all.find((failover) => failover.id === id) ?? all[0];
        return selected ? (
          <div class="columns">
            <div ref={detail} class="pinned">
              <Detail failover={selected} all={all} />
            </div>
            <Comparison all={all} selected={selected} />
          </div>
        ) : (
          <p class="card muted">No group has moved or failed over yet. A drill measures how long a failover takes.</p>
        );
      }}
    </WhenLoaded>
  );
}
