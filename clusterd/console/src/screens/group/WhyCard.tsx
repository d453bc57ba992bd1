// The answer of 'clusterctl why': how the group came to its owner, and what has happened since.
import type { Group } from "../../api/cluster-types";
import type { Why } from "../../api/console-types";
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { linkTo } from "../../state/route";
import { duration } from "../../ui/format";
import { Card, Prose, WhenLoaded } from "../../ui/parts";
import { EventList } from "../history/EventList";
import { totalMs, Waterfall } from "../history/timelines";

function Answer({ why: { chain, since, failover } }: { why: Why }) {
  return (
    <div class={failover ? "columns" : ""}>
      <div class="stack">
        {chain.length > 0 && <h3>How it came to its owner</h3>}
        <EventList events={chain} first={10} />
        {since.length > 0 && <h3>Since then, newest first</h3>}
        <EventList events={since.toReversed()} first={5} />
      </div>
      {failover && (
        <div class="stack">
          <h3>
            It took {duration(totalMs(failover))}
            {failover.client_ms !== null && `, and clients waited ${duration(failover.client_ms)}`}
          </h3>
          <Waterfall failover={failover} />
          <a href={linkTo("history", "failovers", failover.id)}>Compare with earlier failovers</a>
        </div>
      )}
    </div>
  );
}

export function WhyCard({ group }: { group: Group }) {
  const when = `${useEventMark()} ${group.state}`;
  const why = useJson<Why>(`why?name=${encodeURIComponent(group.name)}`, { when, everyMs: 10_000 });
  return (
    <Card title="Why it is in this state" tools={<a href={linkTo("history", "events", group.name)}>All events of {group.name}</a>}>
      {why.data && (
        <p>
          <Prose text={`${group.name}: ${why.data.now}`} />
        </p>
      )}
      <WhenLoaded loaded={why}>{(data) => <Answer why={data} />}</WhenLoaded>
    </Card>
  );
}
