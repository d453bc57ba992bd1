// The plan and the differences of a change, and the button that applies it.
import { useState } from "preact/hooks";
import type { ChangePlan } from "../../api/console-types";
import { startOperation, useIsLive, useSession } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { Dialog, DialogButtons } from "../../ui/Dialog";
import { someNames } from "../../ui/format";
import { Choice, Form, Notice, ReasonField, useFirst } from "../../ui/parts";
import { OperationView } from "../actions/OperationView";
import { Diff } from "./Diff";
import { download, type Draft, draft } from "./draft";
import { PreflightView, usePreflight } from "./Preflight";

const CHANGE_LABELS: Record<string, string> = { dropped: "removed", "in-place": "changed" };
const ROLLBACK_TIMES = [
  ["60000", "1 minute"],
  ["300000", "5 minutes"],
  ["1800000", "30 minutes"],
] as const;

export interface Change {
  edit: Draft;
  plan: ChangePlan | null;
  /** What a form has changed, in words. The differences of the XML are then folded away. */
  summary?: string[];
}

function PlanView({ plan }: { plan: ChangePlan }) {
  const [shown, more] = useFirst(plan.changes, 10, 100);
  const interrupted = [...plan.goes_offline_and_comes_back, ...plan.interrupted_with_it];
  const removed = plan.goes_offline_for_good;
  return (
    <>
      <ul class="steps">
        {shown.map((change, index) => (
          <li key={index}>
            <span class="tag">{CHANGE_LABELS[change.kind] ?? change.kind}</span> <strong>{change.name}</strong> {change.what}
          </li>
        ))}
      </ul>
      {more}
      {plan.not_possible.length > 0 && (
        <Notice tone="bad">This cannot be changed while the cluster runs: {someNames(plan.not_possible)}.</Notice>
      )}
      {removed.length > 0 && <Notice tone="warning">Stops permanently: {someNames(removed)}.</Notice>}
      {interrupted.length > 0 && <Notice tone="warning">Stops and starts again: {someNames(interrupted)}.</Notice>}
      {removed.length + interrupted.length + plan.not_possible.length === 0 && (
        <Notice tone="good">No running resource is interrupted.</Notice>
      )}
    </>
  );
}

function ApplyForm({
  change: { edit, plan },
  onStarted,
  onClose,
}: {
  change: Change;
  onStarted: (id: string) => void;
  onClose: () => void;
}) {
  const [reason, setReason] = useState("");
  const [rollback, setRollback] = useState("60000");
  const { busy, error, submit } = useSubmission();
  const live = useIsLive();
  const answers = usePreflight(edit.text);
  const apply = async () => {
    const action = { action: "apply", xml: edit.text, revision: edit.base.revision, confirm_ms: Number(rollback) } as const;
    const id = await startOperation(action, reason.trim());
    if (draft.value?.text === edit.text) {
      draft.set({ ...edit, applying: id });
    }
    onStarted(id);
  };
  return (
    <Form onSubmit={() => submit(apply)}>
      <PreflightView answers={answers} />
      <ReasonField value={reason} onChange={setReason} />
      <Choice label="Roll back unless confirmed within" value={rollback} options={[...ROLLBACK_TIMES]} onChange={setRollback} />
      <DialogButtons
        error={error}
        label={answers.data?.some(({ problems }) => problems.length > 0) ? "Apply anyway" : "Apply"}
        disabled={busy || !live || !(answers.data ?? answers.error) || Boolean(plan?.not_possible.length)}
        onCancel={onClose}
      />
    </Form>
  );
}

export function ReviewDialog({ change, onClose }: { change: Change; onClose: () => void }) {
  const [id, setId] = useState("");
  const mayApply = useSession()?.may_apply;
  const { edit, plan, summary } = change;
  const diff = <Diff before={edit.base.xml} after={edit.text} />;
  return (
    <Dialog title={id ? "Apply the configuration" : "Review the changes"} wide={!id} onClose={onClose}>
      {id ? (
        <>
          <p>
            Check that your services work, and then choose “Keep the change” at the top of the page. Otherwise it is rolled back.
          </p>
          <OperationView id={id} onClose={onClose} />
        </>
      ) : (
        <>
          <h3>Plan</h3>
          {summary?.map((line) => (
            <p key={line}>{line}</p>
          ))}
          {plan ? (
            <PlanView plan={summary ? { ...plan, changes: [] } : plan} />
          ) : (
            <p class="muted">No plan is available for this text.</p>
          )}
          {summary ? (
            <details>
              <summary>Differences from revision {edit.base.revision}</summary>
              {diff}
            </details>
          ) : (
            <>
              <h3>Differences from revision {edit.base.revision}</h3>
              {diff}
            </>
          )}
          {mayApply ? (
            <ApplyForm change={change} onStarted={setId} onClose={onClose} />
          ) : (
            <Form onSubmit={() => download("cluster.xml", edit.text)}>
              <Notice tone="info">
                <p>
                  This login cannot apply a configuration, because that needs an administrator. Download the file, and run{" "}
                  <code>sudo clusterctl apply cluster.xml</code> on a node.
                </p>
              </Notice>
              <DialogButtons label="Download" onCancel={onClose} />
            </Form>
          )}
        </>
      )}
    </Dialog>
  );
}
