// The end of a resource's logs, or of clusterd's own log, on either node.
import { useState } from "preact/hooks";
import { askNode } from "../../api/client";
import { events, status, useHasRole } from "../../state/cluster";
import { useLoaded } from "../../state/loading";
import { useStore } from "../../state/store";
import { closeDialog, Dialog, openDialog } from "../../ui/Dialog";
import { clock } from "../../ui/format";
import { Notice, Output, WhenLoaded } from "../../ui/parts";
import { EventList } from "../history/EventList";

interface Props {
  resource?: string;
  node: string | null | undefined;
}

const JOURNAL_TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\+00:?00/gm;

function Excerpts({ resource, node }: { resource: string | undefined; node: string }) {
  const loaded = useLoaded(node, () => askNode("console/log", { resource }, node));
  return (
    <WhenLoaded loaded={loaded}>
      {({ logs }) =>
        logs.length === 0 ? (
          <p class="muted">
            No log of {resource} was found on {node}.
          </p>
        ) : (
          logs.map(({ source, text }) => (
            <div key={source}>
              <h3>{source}</h3>
              <Output
                label={source}
                text={text.replace(JOURNAL_TIME, (_, time: string) => clock(`${time}Z`)) || "No entries"}
                toEnd
              />
            </div>
          ))
        )
      }
    </WhenLoaded>
  );
}

function LogDialog({ resource, node: first }: Props) {
  const current = useStore(status);
  const [node, setNode] = useState(first ?? current?.node ?? "");
  const [round, setRound] = useState(0);
  const own = useStore(events).filter((event) => event.resource === resource);
  const mayRead = useHasRole("operate");
  return (
    <Dialog title={`Log of ${resource ?? "clusterd"}`} wide onClose={closeDialog}>
      {mayRead ? (
        <>
          <div class="spread">
            <div class="buttons" role="group" aria-label="Node">
              {current?.nodes.map(({ name }) => (
                <button key={name} type="button" aria-pressed={name === node} onClick={() => setNode(name)}>
                  {name}
                </button>
              ))}
            </div>
            <button type="button" onClick={() => setRound(round + 1)}>
              Refresh
            </button>
          </div>
          <Excerpts key={round} resource={resource} node={node} />
        </>
      ) : (
        <Notice tone="info">Only an operator can read the programs' logs, because they may contain secrets.</Notice>
      )}
      {own.length > 0 && <h3>Events, newest first</h3>}
      <EventList events={own} first={5} />
    </Dialog>
  );
}

export function LogButton({ label, ...props }: Props & { label: string }) {
  return (
    <button type="button" onClick={() => openDialog.set(<LogDialog {...props} />)}>
      {label}
      <span class="unseen"> ({props.resource ?? props.node})</span>
    </button>
  );
}
