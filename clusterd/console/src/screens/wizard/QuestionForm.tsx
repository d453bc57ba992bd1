// Answers a question of a running procedure.
import { useState } from "preact/hooks";
import { post } from "../../api/client";
import type { Operation, Question } from "../../api/console-types";
import { useIsLive, useSession } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { ErrorNotice, Form, TextField } from "../../ui/parts";

interface Answering {
  disabled: boolean;
  error: string;
  /** Null cancels the procedure. */
  answer: (given: string | null) => void;
}

export function useAnswering({ id, user, question }: Operation): Answering {
  const { busy, error, submit } = useSubmission();
  const isOwn = useSession()?.user === user;
  return {
    disabled: !useIsLive() || busy || !isOwn || !question,
    error,
    answer: (given) => submit(() => post(`operations/${id}`, { question: question?.number, answer: given })),
  };
}

export function QuestionForm({ operation, question: { text, kind, proposal } }: { operation: Operation; question: Question }) {
  const [typed, setTyped] = useState(proposal);
  const { disabled, error, answer } = useAnswering(operation);
  const wantsText = kind === "text" || kind === "secret";
  return (
    <div class="card decision">
      <Form onSubmit={() => answer(wantsText ? typed : "yes")}>
        {wantsText && <TextField label={text} secret={kind === "secret"} value={typed} onChange={setTyped} />}
        <ErrorNotice error={error} />
        <div class="buttons end">
          {!wantsText && <strong>{text}</strong>}
          <button type="button" disabled={disabled} onClick={() => answer(wantsText ? null : "no")}>
            {wantsText ? "Cancel" : "No"}
          </button>
          <button type="submit" class="primary" disabled={disabled}>
            {wantsText ? "Continue" : "Yes"}
          </button>
        </div>
      </Form>
    </div>
  );
}
