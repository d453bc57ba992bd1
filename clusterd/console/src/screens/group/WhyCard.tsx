// The answer of 'clusterctl why': how the group came to its owner, and what has happened since.
import type { ClusterEvent, Group } from "../../api/cluster-types";
import type { Why } from "../../api/console-types";
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { linkTo } from "../../state/route";
import { duration } from "../../ui/format";
import { Card, Prose, WhenLoaded } from "../../ui/parts";
import { EventList } from "../history/EventList";
import { totalMs, Waterfall } from "../history/timelines";

function Events({ title, events }: { title: string; events: ClusterEvent[] }) {
  return events.length === 0 ? null : (
    <>
      <h3>{title}</h3>
      <EventList events={events.toReversed()} first={5} />
    </>
  );
}

function Answer({ why: { chain, since, change, failover: move } }: { why: Why }) {
  const failover = change || move?.problem ? null : move;
  return (
    <div class={failover ? "columns" : ""}>
      <div class="stack">
        <Events title={`${change ? "Recent events" : "Events that led to this"}, newest first`} events={change ? since : chain} />
        <Events title={change ? "The earlier assignment" : "Other recent events"} events={change ? chain : since} />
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
  const why = useJson(`why?name=${encodeURIComponent(group.name)}`, { when, everyMs: 10_000 });
  return (
    <Card title="Why it is in this state" tools={<a href={linkTo("history", "events", group.name)}>All events of {group.name}</a>}>
      {why.data?.answer.map((line, index) => (
        <p key={index} class={index === 1 ? "strong" : ""}>
          <Prose text={line} />
        </p>
      ))}
      <WhenLoaded loaded={why}>{(data) => <Answer why={data} />}</WhenLoaded>
    </Card>
  );
}
