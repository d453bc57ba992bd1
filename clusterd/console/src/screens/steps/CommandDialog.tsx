// Runs one of the commands that the server offers. The warnings, the checks and the typed confirmation are clusterctl's own.
import { useState } from "preact/hooks";
import { post, SLOW_TIMEOUT_MS } from "../../api/client";
import type { OfferedCommand, Preview } from "../../api/console-types";
import { offeredCommands, startOperation, useHasRole, useIsLive } from "../../state/cluster";
import { useLoaded, useSubmission } from "../../state/loading";
import { useStore } from "../../state/store";
import { closeDialog, Dialog, DialogButtons, openDialog } from "../../ui/Dialog";
import { Form, Notice, Output, Prose, ReasonField, WhenLoaded } from "../../ui/parts";
import { inPlainWords } from "../../ui/words";
import { OperationView } from "../actions/OperationView";
import { offerFor } from "./advice";

interface Props {
  command: string;
  offer: OfferedCommand;
}

/** Joins the lines that were broken for a terminal in the middle of a sentence. */
function unwrapped(text: string): string {
  return text.trim().replace(/(?<=.{60}[^.:\n])\n(?=\w)/g, " ");
}

function Confirmation({ command, offer, preview: { ok, output } }: Props & { preview: Preview }) {
  const [id, setId] = useState("");
  const [typed, setTyped] = useState("");
  const [reason, setReason] = useState("");
  const { busy, error, submit } = useSubmission();
  const live = useIsLive();
  const asks = ok && offer.preview === "prompt";
  // The last line of a warning says what to type.
  const lastLine = output.lastIndexOf("\n") + 1;
  // clusterctl does not ask before it cuts the power, but a button is easier to hit by mistake.
  const cutsPower = offer.pattern === "fence *";
  if (id) {
    return <OperationView id={id} onClose={closeDialog} omit={asks ? `${output}: ` : ""} />;
  }
  return (
    <Form onSubmit={() => submit(() => startOperation({ action: "command", target: command, typed }, reason.trim()).then(setId))}>
      {offer.effect && (
        <p>
          <Prose text={offer.effect} />
        </p>
      )}
      {!ok && (
        <Notice tone="bad" role="alert">
          {output.replace(/^clusterctl: /, "")}
        </Notice>
      )}
      {ok && !asks && output && <Output label="Plan" text={output} />}
      {asks && (
        <>
          <Notice tone="warning">{unwrapped(output.slice(0, lastLine))}</Notice>
          <label class="field">
            <span>{output.slice(lastLine)}</span>
            <input
              type="text"
              required
              autocomplete="off"
              autocapitalize="none"
              value={typed}
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
          </label>
        </>
      )}
      {cutsPower && (
        <label class="checkbox">
          <input type="checkbox" required />
          The node may be switched off at once
        </label>
      )}
      {ok && <ReasonField value={reason} onChange={setReason} />}
      <DialogButtons
        label={offer.label}
        danger={asks || cutsPower}
        error={error}
        disabled={busy || !live || !ok}
        onCancel={closeDialog}
      />
    </Form>
  );
}

function CommandDialog({ command, offer }: Props) {
  const loaded = useLoaded(command, () => post("forecast?command", { action: "command", target: command }, SLOW_TIMEOUT_MS));
  return (
    <Dialog title={offer.label} wide={offer.preview !== "prompt"} onClose={closeDialog}>
      <p class="muted small">
        <code>clusterctl {command}</code> {/\d\d:\d\d/.test(loaded.data?.output ?? "") && "Times are in the node's time zone."}
      </p>
      <WhenLoaded loaded={loaded}>
        {(preview) =>
          offer.preview === "itself" ? (
            <Output label="Result" text={inPlainWords(preview.output)} />
          ) : (
            <Confirmation command={command} offer={offer} preview={preview} />
          )
        }
      </WhenLoaded>
    </Dialog>
  );
}

/** Shows nothing unless the server offers the command to this user. */
export function CommandButton({ command }: { command: string }) {
  const offer = offerFor(useStore(offeredCommands), command);
  const allowed = useHasRole(offer?.role ?? "apply");
  const live = useIsLive();
  return offer && allowed ? (
    <button type="button" disabled={!live} onClick={() => openDialog.set(<CommandDialog command={command} offer={offer} />)}>
      {offer.label}
    </button>
  ) : null;
}
