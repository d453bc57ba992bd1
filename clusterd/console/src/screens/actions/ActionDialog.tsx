// Every action takes the same course: the forecast, the reason, the progress, and the measured result.
import { useState } from "preact/hooks";
import { post } from "../../api/client";
import type { Action } from "../../api/console-types";
import { startOperation, useEventMark, useIsLive, useSession } from "../../state/cluster";
import { useLoaded, useSubmission } from "../../state/loading";
import { closeDialog, Dialog, DialogButtons } from "../../ui/Dialog";
import { Checkbox, Choice, Form, Notice, ReasonField, WhenLoaded } from "../../ui/parts";
import { ForecastView } from "./ForecastView";
import { OperationView } from "./OperationView";
import { wordingOf } from "./wording";

const MAINTENANCE_TIMES = [
  ["900000", "After 15 minutes"],
  ["3600000", "After 1 hour"],
  ["14400000", "After 4 hours"],
  ["86400000", "After 1 day"],
  ["0", "When an operator ends it"],
] as const;

function Options({ action, onChange }: { action: Action; onChange: (action: Action) => void }) {
  if (action.action === "pause") {
    const label = "Also move its groups to the other node";
    return <Checkbox label={label} checked={action.drain ?? false} onChange={(drain) => onChange({ ...action, drain })} />;
  }
  if (action.action === "resume") {
    const label = "Also move back the groups that the pause moved away";
    return <Checkbox label={label} checked={action.failback ?? false} onChange={(failback) => onChange({ ...action, failback })} />;
  }
  return action.action === "maintenance" && action.on ? (
    <Choice
      label="Maintenance ends"
      value={String(action.for_ms)}
      options={[...MAINTENANCE_TIMES]}
      onChange={(time) => onChange({ ...action, for_ms: Number(time) })}
    />
  ) : null;
}

function ActionForm({ initial, onStarted }: { initial: Action; onStarted: (id: string) => void }) {
  const [action, setAction] = useState(initial);
  const [reason, setReason] = useState("");
  const forecast = useLoaded(JSON.stringify(action), () => post("forecast", action), { when: useEventMark() });
  const { busy, error, submit } = useSubmission();
  const mayOperate = useSession()?.role === "operate";
  const live = useIsLive();
  // A forecast that cannot be made must not keep an operator from acting.
  const forecastAllows = forecast.data ? forecast.data.refused === null : forecast.error !== undefined;
  const { effect, button } = wordingOf(action);
  return (
    <Form onSubmit={() => submit(() => startOperation(action, reason.trim()).then(onStarted))}>
      <p>{effect}</p>
      <Options action={action} onChange={setAction} />
      <div class="stack forecast" aria-live="polite">
        <WhenLoaded loaded={forecast}>{(data) => <ForecastView action={action} forecast={data} />}</WhenLoaded>
      </div>
      {mayOperate ? (
        <ReasonField value={reason} onChange={setReason} />
      ) : (
        <Notice tone="info">Your login is read-only. You can see the forecast, but only an operator can run this action.</Notice>
      )}
      <DialogButtons
        error={live ? error : "The connection is lost, so no action can be sent."}
        label={button}
        danger={action.action === "offline"}
        disabled={busy || !mayOperate || !live || !forecastAllows}
        onCancel={closeDialog}
      />
    </Form>
  );
}

export function ActionDialog({ initial }: { initial: Action }) {
  const [id, setId] = useState("");
  return (
    <Dialog title={wordingOf(initial).title} onClose={closeDialog}>
      {id ? <OperationView id={id} onClose={closeDialog} /> : <ActionForm initial={initial} onStarted={setId} />}
    </Dialog>
  );
}
