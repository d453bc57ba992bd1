// The daemon's updates, drills and restarts, wherever they were started.
import { askNode } from "../../api/client";
import type { LongOperation } from "../../api/duty-types";
import { useEventMark } from "../../state/cluster";
import { type Loaded, useLoaded } from "../../state/loading";
import { capitalised, clock, duration, forPeople } from "../../ui/format";
import { Card, Output, Prose, Time, useFirst, WhenLoaded } from "../../ui/parts";
import { lookOf, State } from "../../ui/State";
import { Steps } from "./Steps";
import { UpdateButton } from "./UpdateDialog";

const isOpen = ({ state }: LongOperation) => state === "running" || state === "stopped";

/** The newest comes first. */
function useOperations(): Loaded<LongOperation[]> {
  const load = async () => (await askNode("operations/list")).operations.toReversed();
  return useLoaded("operations", load, { when: useEventMark(), everyMs: 3000 });
}

function OperationCard({ operation }: { operation: LongOperation }) {
  const { kind, order, state, message, waiting, next, moves, progress } = operation;
  const measured = moves.filter((move) => move.client_ms >= 0).map((move) => move.client_ms);
  const summary = state === "running" ? waiting : message;
  return (
    <Card title={`${capitalised(kind.replace("_", " "))} of ${order.target || "both nodes"}`} tools={<State {...lookOf(state)} />}>
      <p class="muted small">
        <Time value={operation.started_ms} />
        {order.user && ` by ${forPeople(order.user)}`}
        {order.reason && `: ${order.reason}`}
        {measured.length > 0 && ` · The longest measured wait of a client was ${duration(Math.max(...measured))}`}
      </p>
      {summary && (
        <p class="strong">
          <Prose text={summary} />
        </p>
      )}
      {next && (
        <p class="muted">
          Next step: <Prose text={next} />
        </p>
      )}
      {isOpen(operation) && <Steps operation={operation} />}
      {progress.length > 0 && (
        <details>
          <summary>Progress</summary>
          <Output label="Progress" text={progress.map((line) => `${clock(line.time_ms)} ${line.text}`).join("\n")} toEnd />
        </details>
      )}
      {kind === "update" && isOpen(operation) && (
        <div class="buttons">
          {state === "stopped" && <UpdateButton verb="resume" />}
          <UpdateButton verb="abort" />
        </div>
      )}
    </Card>
  );
}

export function CurrentUpdate() {
  const update = useOperations().data?.find((each) => each.kind === "update" && isOpen(each));
  // The overview lists the cause and the next step among its problems.
  return update ? <OperationCard operation={{ ...update, message: "", next: "" }} /> : null;
}

export function Operations() {
  const loaded = useOperations();
  const [shown, more] = useFirst(loaded.data ?? [], 10);
  return (
    <>
      <WhenLoaded loaded={loaded}>
        {(all) => all.length === 0 && <p class="card muted">No update, drill or restart has been run yet.</p>}
      </WhenLoaded>
      {shown.map((operation) => (
        <OperationCard key={operation.id} operation={operation} />
      ))}
      {more}
    </>
  );
}
