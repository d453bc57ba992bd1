// What both nodes say about the resources that a change would start.
import { post } from "../../api/client";
import type { NodeAnswer } from "../../api/console-types";
import { type Loaded, useLoaded } from "../../state/loading";
import { someNames } from "../../ui/format";
import { Notice } from "../../ui/parts";

const MAX_PROBLEMS = 10;

export function usePreflight(xml: string): Loaded<NodeAnswer[]> {
  return useLoaded(xml, async () => (await post("config/plan", { xml })).preflight.nodes);
}

function AnswerView({ answer: { node, error, checked, problems } }: { answer: NodeAnswer }) {
  return (
    <>
      {problems.slice(0, MAX_PROBLEMS).map(({ resource, what, todo }) => (
        <Notice key={resource + what} tone="bad">
          {node} is not ready to start {resource}: {todo ? `${what} (${todo})` : what}.
        </Notice>
      ))}
      {error && (
        <Notice tone="warning">
          It is not known whether {node} could start the new resources: {error}.
        </Notice>
      )}
      {!error && problems.length === 0 && checked.length > 0 && (
        <Notice tone="good">
          {node} has what it needs to start {someNames(checked)}.
        </Notice>
      )}
    </>
  );
}

export function PreflightView({ answers: { data, error } }: { answers: Loaded<NodeAnswer[]> }) {
  if (!data) {
    return <p class="muted">{error ? `The nodes could not be asked: ${error}` : "Asking both nodes about the change…"}</p>;
  }
  return (
    <>
      {data.map((answer) => (
        <AnswerView key={answer.node} answer={answer} />
      ))}
    </>
  );
}
