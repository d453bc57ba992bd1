// The notice at the top of a procedure: what it waits for, or how it has ended and what can be done next.
import type { Operation, ProcedureAction } from "../../api/console-types";
import { useIsLive, useSession } from "../../state/cluster";
import { linkTo } from "../../state/route";
import { someNames } from "../../ui/format";
import { Notice, Prose } from "../../ui/parts";
import { lookOf } from "../../ui/State";
import { stepsInRefusal } from "../steps/advice";
import { NextSteps } from "../steps/NextSteps";
import { ProcedureButton } from "./ProcedureButton";
import type { Progress } from "./progress";

interface Props {
  operation: Operation;
  progress: Progress;
}

const RESULTS = { done: "Done", cancelled: "Not done, after your last answer.", refused: "Not possible", failed: "Failed" };

/** A refusal names what must be done first. The same command completes or undoes what an interrupted one has left. */
function Remedies({ operation: { state, target, subject = "", options = [] }, progress: { failure, avoidable } }: Props) {
  const call = { target: target as ProcedureAction["target"], subject, options };
  return (
    <>
      {state === "refused" && <NextSteps finding={{ steps: stepsInRefusal(failure), node: null, group: null, resource: null }} />}
      {target === "protect" && avoidable.length > 0 && (
        <ProcedureButton
          call={{ ...call, options: [...options, ...avoidable.map((name) => `--without=${name}`)] }}
          label={`Plan again without ${someNames(avoidable, 3)}`}
        />
      )}
      <ProcedureButton call={call} label="Run it again" />
    </>
  );
}

function Running({ operation: { question, user }, progress }: Props) {
  const isOwn = useSession()?.user === user;
  const live = useIsLive();
  const working = progress.hasBegun ? "In progress. It continues if you close this page." : "Examining both nodes…";
  const waiting = `It waits for ${isOwn ? "your answer" : `an answer from ${user}`}, for up to 15 minutes.`;
  return (
    <Notice tone={!live ? "unknown" : question ? "info" : "busy"} role="status">
      <p class="strong">{!live ? "The connection was lost, so the result is unknown." : question ? waiting : working}</p>
    </Notice>
  );
}

export function ProcedureState({ operation, progress }: Props) {
  const { id, state, target, message, user } = operation;
  const isOwn = useSession()?.user === user;
  if (state === "running") {
    return <Running operation={operation} progress={progress} />;
  }
  const isOver = state === "done" || target === "remove";
  const hasFailed = state === "failed" || state === "refused";
  const hasRisks = state === "done" && progress.isIncomplete;
  return (
    <Notice tone={hasRisks ? "warning" : lookOf(state).tone} role="status">
      <div>
        <p class="strong">{hasRisks ? "Done, but risks remain" : RESULTS[state]}</p>
        <p>
          <Prose text={message || (hasFailed ? progress.failure : progress.result)} />
        </p>
      </div>
      <div class="buttons">
        {hasFailed && isOwn && <Remedies operation={operation} progress={progress} />}
        <a class="button" href={isOver ? linkTo() : linkTo("add", "again", id)}>
          {isOver ? "See the overview" : "Back to the form"}
        </a>
      </div>
    </Notice>
  );
}
