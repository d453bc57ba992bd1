// Events that open to show their evidence, their explanation and the next step.
import { useState } from "preact/hooks";
import type { ClusterEvent } from "../../api/cluster-types";
import { loadOnce, useLoaded } from "../../state/loading";
import { Prose, Time, useFirst, WhenLoaded } from "../../ui/parts";
import { SEVERITY_TONES, State } from "../../ui/State";

const loadGlossary = loadOnce("glossary");

function Fact({ name, text }: { name: string; text: string | null | undefined }) {
  return text ? (
    <>
      <dt>{name}</dt>
      <dd>
        <Prose text={text} />
      </dd>
    </>
  ) : null;
}

function Explained({ event }: { event: ClusterEvent }) {
  return (
    <WhenLoaded loaded={useLoaded("glossary", loadGlossary)}>
      {({ kinds, reasons }) => {
        const kind = kinds[event.kind];
        const reason = reasons[event.code ?? ""];
        return (
          <dl class="facts">
            <Fact name="Meaning" text={kind ? `${kind.title}. ${kind.cause}` : "This release does not know this kind of event."} />
            <Fact name="Cause" text={reason?.cause} />
            <Fact name="Evidence" text={event.evidence} />
            <Fact name="Next step" text={reason?.next || kind?.next} />
            <Fact name="Event" text={`${event.id} (${event.kind}), recorded by ${event.node}`} />
          </dl>
        );
      }}
    </WhenLoaded>
  );
}

function EventRow({ event }: { event: ClusterEvent }) {
  const [open, setOpen] = useState(false);
  const subject = event.resource ?? event.group ?? event.node;
  return (
    <details class="event" onToggle={(toggle) => setOpen(toggle.currentTarget.open)}>
      <summary>
        <Time value={event.time} />
        <State tone={SEVERITY_TONES[event.severity]} label={event.severity} />
        <span class="event-text">
          {!event.message.startsWith(`${subject} `) && <span class="tag">{subject}</span>} <Prose text={event.message} />
        </span>
      </summary>
      {open && <Explained event={event} />}
    </details>
  );
}

export function EventList({ events, first }: { events: ClusterEvent[]; first: number }) {
  const [shown, more] = useFirst(events, first, 100);
  return (
    <div>
      {shown.map((event) => (
        <EventRow key={event.id} event={event} />
      ))}
      {more}
    </div>
  );
}
