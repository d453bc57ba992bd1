// One line about the newest failover or move.
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { linkTo } from "../../state/route";
import { duration } from "../../ui/format";
import { Card, Prose, Time } from "../../ui/parts";
import { State } from "../../ui/State";
import { totalMs } from "../history/timelines";

export function LastFailover() {
  const last = useJson("v1/failovers", { when: useEventMark(), everyMs: 10_000 }).data?.failovers.at(-1);
  return last ? (
    <Card title="Last failover or move" tools={<a href={linkTo("history", "failovers", last.id)}>Timeline</a>}>
      <div class="spread">
        <p>
          <Time value={last.start} /> · <strong>{last.group}</strong> from {last.from ?? "no owner"} to {last.to ?? "no owner"} ·{" "}
          <Prose text={last.cause} />
        </p>
        {last.problem ? (
          <State tone="bad" label={last.outcome ?? "not completed"} />
        ) : (
          <span>
            {last.client_ms === null ? `It took ${duration(totalMs(last))}` : `Clients waited ${duration(last.client_ms)}`}
          </span>
        )}
      </div>
    </Card>
  ) : null;
}
