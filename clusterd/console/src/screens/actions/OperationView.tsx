// The progress and the result of an action.
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Operation } from "../../api/console-types";
import { events, operations, useIsLive } from "../../state/cluster";
import { useStore } from "../../state/store";
import { capitalised, duration } from "../../ui/format";
import { Notice, Output, Prose, useFirst } from "../../ui/parts";
import { lookOf } from "../../ui/State";
import { inPlainWords } from "../../ui/words";
import { Waterfall } from "../history/timelines";

const MAX_LINES = 12;

export function gapText(operation: Operation, gap: Operation["gaps"][number]): string {
  if (operation.failovers.some((each) => each.group === gap.group && each.to === gap.to && each.problem)) {
    return "The move did not complete";
  }
  if (gap.client_ms !== null) {
    return `Clients waited ${duration(gap.client_ms)}`;
  }
  return gap.total_ms === null ? "The gap was not measured" : `The move took ${duration(gap.total_ms)}`;
}

function Gaps({ operation }: { operation: Operation }) {
  const [shown, more] = useFirst(operation.gaps, 4, 50);
  return (
    <>
      {shown.map((gap, index) => {
        const failover = operation.failovers.find((each) => each.group === gap.group && each.to === gap.to);
        return (
          <div key={index} class="figure">
            <p class="muted small">
              Measured: {gap.group} from {gap.from} to {gap.to}
            </p>
            <p class="figure-value">{gapText(operation, gap)}</p>
            {failover && <Waterfall failover={failover} />}
          </div>
        );
      })}
      {more}
    </>
  );
}

/** Some actions report no progress of their own. The events about their target show the progress instead. */
function useProgressLines(operation: Operation): string[] {
  const all = useStore(events);
  if (operation.progress.length || operation.state !== "running") {
    return operation.progress.filter((line) => line !== operation.message).slice(-MAX_LINES);
  }
  return all
    .filter((event) => Date.parse(event.time) >= operation.started_ms)
    .filter((event) => !operation.target || [event.group, event.resource].includes(operation.target))
    .slice(0, MAX_LINES)
    .map((event) => event.message)
    .reverse();
}

function Progress({ operation }: { operation: Operation }) {
  const lines = useProgressLines(operation);
  const running = operation.state === "running";
  const unknown = !useIsLive() && running;
  return (
    <>
      <Notice tone={unknown ? "unknown" : lookOf(operation.state).tone} role="status">
        <div>
          <p class="strong">{unknown ? "The result is unknown" : running ? "In progress…" : capitalised(operation.state)}</p>
          <Prose text={unknown ? "The connection was lost. An accepted action continues without this page." : operation.message} />
          {operation.problems.map((problem, index) => (
            <p key={index}>
              Line {problem.line}: {problem.message}
            </p>
          ))}
        </div>
      </Notice>
      <Gaps operation={operation} />
      {lines.length > 0 && (
        <details open={operation.state !== "done"}>
          <summary>Progress</summary>
          <ol class="steps">
            {lines.map((line, index) => (
              <li key={index}>
                <Prose text={line} />
              </li>
            ))}
          </ol>
        </details>
      )}
    </>
  );
}

/** `omit` is a part of a command's output that the user has already read. */
export function OperationView({ id, onClose, omit = "" }: { id: string; onClose: () => void; omit?: string }) {
  const operation = useStore(operations).find((each) => each.id === id);
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => button.current?.focus(), []);
  return (
    <div class="stack">
      {operation && <Progress operation={operation} />}
      {operation?.output && <Output label="Output" text={inPlainWords(operation.output.replace(omit, "").trim())} />}
      <div class="buttons end dialog-end">
        <button ref={button} type="button" onClick={onClose}>
          {operation?.state === "running" ? "Continue in the background" : "Close"}
        </button>
      </div>
    </div>
  );
}
