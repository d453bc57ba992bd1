// A running command of clusterctl: its plan, its questions and its steps. The server keeps all of it, so a tab can close and return.
import { useState } from "preact/hooks";
import { json } from "../../api/client";
import type { Operation, ProcedureAction, Question } from "../../api/console-types";
import { operations, useIsLive, useSession } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { linkTo, route } from "../../state/route";
import { useStore } from "../../state/store";
import { Card, ErrorNotice, Form, Notice, Output, TextField, Time } from "../../ui/parts";
import { lookOf } from "../../ui/State";
import { inPlainWords } from "../../ui/words";
import { NextSteps } from "../steps/NextSteps";
import { ProcedureButton, titleOfProcedure } from "./ProcedureButton";

const RESULTS = {
  running: "In progress. It continues if you close this page.",
  done: "Done",
  cancelled: "Not done, after your last answer.",
  refused: "Refused. The last lines say why.",
  failed: "Failed. The last lines say why, and what to do.",
};

interface PlanChangesProps {
  output: string;
  disabled: boolean;
  answer: (text: string) => void;
}

function PlanChanges({ output, disabled, answer }: PlanChangesProps) {
  const [name, setName] = useState("");
  const named = [...new Set(output.match(/(?<= )(\/[^\s,:']+|[\w@.-]+\.(service|timer))/g))];
  const button = (sign: string, label: string) => (
    <button type="button" disabled={disabled || !name.trim()} onClick={() => answer(sign + name.trim())}>
      {label}
    </button>
  );
  return (
    <details open={output.includes("--with")}>
      <summary>Change the plan</summary>
      <div class="stack">
        <TextField
          label="Path, job or service"
          help="Where the plan suggests a further unit, --with or --without, use these buttons."
          suggestions={named}
          value={name}
          onChange={setName}
        />
        <div class="buttons">
          {button("+", "Also protect it")}
          {button("-", "Leave it out")}
        </div>
      </div>
    </details>
  );
}

function QuestionForm({
  id,
  output,
  question: { number, text, kind, proposal },
}: {
  id: string;
  output: string;
  question: Question;
}) {
  const [typed, setTyped] = useState(proposal);
  const { busy, error, submit } = useSubmission();
  const disabled = !useIsLive() || busy;
  const answer = (given: string | null) => submit(() => json(`operations/${id}`, { question: number, answer: given }));
  const wantsText = kind === "text" || kind === "secret";
  return (
    <div class="stack">
      {kind === "plan" && <PlanChanges output={output} disabled={disabled} answer={answer} />}
      <Form onSubmit={() => answer(wantsText ? typed : "yes")}>
        {wantsText && <TextField label={text} secret={kind === "secret"} value={typed} onChange={setTyped} />}
        <ErrorNotice error={error} />
        <div class="buttons end">
          {!wantsText && <strong>{text}</strong>}
          <button type="button" disabled={disabled} onClick={() => answer(wantsText ? null : "no")}>
            {kind === "yes-no" ? "No" : "Cancel"}
          </button>
          <button type="submit" class="primary" disabled={disabled}>
            {kind === "yes-no" ? "Yes" : "Continue"}
          </button>
        </div>
      </Form>
    </div>
  );
}

/** The last line of a refusal names what must be done first. The same command completes or undoes what an interrupted one has left. */
function Remedies({ operation: { state, target, subject = "", options = [], output = "" } }: { operation: Operation }) {
  const next = output.trim().split("\n").at(-1) ?? "";
  return (
    <div class="spread">
      {state === "refused" && <NextSteps finding={{ next, node: null, group: null, resource: null }} />}
      <ProcedureButton call={{ target: target as ProcedureAction["target"], subject, options }} label="Run it again" />
    </div>
  );
}

function Procedure({ operation }: { operation: Operation }) {
  const { id, state, question, user, output = "" } = operation;
  const isOwn = useSession()?.user === user;
  const unknown = !useIsLive() && state === "running";
  const isOver = state === "done" || operation.target === "remove";
  const waiting = `${isOwn ? "Read the plan, and answer below" : `It waits for an answer from ${user}`}. Without an answer, it is cancelled after 15 minutes.`;
  return (
    <>
      <div>
        <h1>{titleOfProcedure(operation)}</h1>
        <p class="muted">
          Started at <Time value={operation.started_ms} /> by {user}
        </p>
      </div>
      <Notice tone={unknown ? "unknown" : question ? "info" : lookOf(state).tone} role="status">
        <p class="strong">
          {unknown
            ? "The connection was lost, so the result is unknown."
            : question
              ? waiting
              : operation.message || RESULTS[state]}
        </p>
        {state !== "running" && (
          <a class="button" href={isOver ? linkTo() : linkTo("add", "again", id)}>
            {isOver ? "See the overview" : "Back to the form"}
          </a>
        )}
      </Notice>
      <Card title="Plan and steps">
        <div class="transcript">
          <Output
            label="Output"
            text={
              inPlainWords(output)
                .replace(/^clusterctl: |, which continues if you press Ctrl-C/gm, "")
                .trim() || "Starting…"
            }
            toEnd
          />
        </div>
        {question && isOwn && <QuestionForm key={question.number} id={id} output={output} question={question} />}
        {(state === "failed" || state === "refused") && isOwn && <Remedies operation={operation} />}
      </Card>
    </>
  );
}

export function ProcedureScreen({ id }: { id: string }) {
  const operation = useStore(operations).find((each) => each.id === id);
  return operation ? (
    <Procedure operation={operation} />
  ) : (
    <div class="card">
      <h1>This console does not know that procedure</h1>
      <p>
        The console may have been restarted. The <a href={linkTo("history", "events")}>events</a> show what was done. If the job was
        interrupted, the <a href={linkTo()}>overview</a> offers to run it again.
      </p>
    </div>
  );
}

/** Leads back to each running procedure from the other screens. */
export function ProcedureBanners() {
  const shown = useStore(route)[1];
  const running = useStore(operations).filter(
    ({ action, state, id }) => action === "procedure" && state === "running" && id !== shown,
  );
  return (
    <>
      {running.map((operation) => (
        <Notice key={operation.id} tone={operation.question ? "warning" : "busy"} role="status">
          <p>
            <strong>{titleOfProcedure(operation)}</strong>{" "}
            {operation.question ? `waits for an answer from ${operation.user}.` : "is in progress."}
          </p>
          <a class="button" href={linkTo("procedure", operation.id)}>
            Open it
          </a>
        </Notice>
      ))}
    </>
  );
}
