// Copies or restores files. The request carries the preview's token, so that only the changes that were shown are made.
import { useState } from "preact/hooks";
import { askNode } from "../../api/client";
import type { SetReport } from "../../api/duty-types";
import { useLoaded, useSubmission } from "../../state/loading";
import { closeDialog, Dialog, DialogButtons } from "../../ui/Dialog";
import { count } from "../../ui/format";
import { DiffLines } from "../../ui/DiffLines";
import { Form, Notice, Prose, useFirst, WhenLoaded } from "../../ui/parts";

const TONES = { unknown: "unknown", equal: "good", different: "warning", done: "good", failed: "bad" } as const;

export function ReportView({ report }: { report: SetReport }) {
  const [shown, more] = useFirst(report.differences, 10);
  const summary = report.state === "equal" ? "The files are equal on both nodes." : report.message;
  return (
    <>
      {summary && (
        <Notice tone={TONES[report.state]} role="status">
          <Prose text={summary} />
        </Notice>
      )}
      {shown.map(({ path, reason, diff }) => (
        <div key={path}>
          <p>
            <strong>{path}</strong>: {reason}
          </p>
          {diff && <DiffLines lines={diff.trimEnd().split("\n")} />}
        </div>
      ))}
      {more}
      {report.omitted > 0 && <p class="muted">Not shown: {count(report.omitted, "more path")}.</p>}
    </>
  );
}

interface Props {
  title: string;
  verb: "push" | "revert";
  order: { name: string; from?: string; version?: number };
  node?: string;
  onChanged?: () => void;
}

export function ChangeDialog({ title, verb, order, node, onChanged }: Props) {
  const send = (confirm?: string) => askNode(`files/${verb}`, { ...order, confirm }, node);
  const preview = useLoaded(title, () => send());
  const [result, setResult] = useState<SetReport>();
  const { busy, error, submit } = useSubmission();
  return (
    <Dialog title={title} wide onClose={closeDialog}>
      <WhenLoaded loaded={result ? { data: result } : preview}>
        {(report) => (
          <Form onSubmit={() => submit(() => send(report.token).then(setResult).then(onChanged))}>
            <ReportView report={report} />
            {report.state === "different" ? (
              <DialogButtons label="Make these changes" error={error} disabled={busy} onCancel={closeDialog} />
            ) : (
              <div class="buttons end dialog-end">
                <button type="button" onClick={closeDialog}>
                  Close
                </button>
              </div>
            )}
          </Form>
        )}
      </WhenLoaded>
    </Dialog>
  );
}
