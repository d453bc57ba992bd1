// Starts, resumes or aborts the update of both machines.
import { useState } from "preact/hooks";
import { askNode } from "../../api/client";
import { useHasRole, useIsLive, useSession } from "../../state/cluster";
import { useLoaded, useSubmission } from "../../state/loading";
import { linkTo } from "../../state/route";
import { closeDialog, Dialog, DialogButtons, openDialog } from "../../ui/Dialog";
import { Choice, Form, NeedsAdministrator, Prose, ReasonField, WhenLoaded } from "../../ui/parts";
import { Steps } from "./Steps";

const WORDING = {
  update: [
    "Update both nodes",
    "The update continues if this page is closed. If this node reboots, follow the update in the other node's console.",
  ],
  resume: ["Resume the update", "The update continues with the node at which it stopped."],
  abort: ["Abort the update", "The remaining steps are left out. Installed packages stay installed."],
} as const;
const REBOOTS = [
  ["auto", "If the update needs it"],
  ["always", "Always"],
  ["never", "Never"],
] as const;

type Verb = keyof typeof WORDING;

function UpdateDialog({ verb }: { verb: Verb }) {
  const [reboot, setReboot] = useState("auto");
  const [reason, setReason] = useState("");
  const plan = useLoaded(reboot, async () => (verb === "update" ? askNode("operations/plan", { reboot }) : null));
  const { busy, error, submit } = useSubmission();
  const session = useSession();
  const [label, effect] = WORDING[verb];
  const send = async () => {
    await askNode(`operations/${verb}`, verb === "update" ? { reboot, reason: reason.trim() } : {});
    closeDialog();
    location.hash = linkTo("history", "operations");
  };
  return (
    <Dialog title={label} onClose={closeDialog}>
      <Form onSubmit={() => submit(send)}>
        <p>{effect}</p>
        {verb === "update" && <Choice label="Reboot" value={reboot} options={[...REBOOTS]} onChange={setReboot} />}
        <WhenLoaded loaded={plan}>
          {(operation) =>
            operation && (
              <div class="figure stack">
                <Steps operation={operation} planned />
                {operation.notes.map((note) => (
                  <p key={note}>
                    <Prose text={note} />
                  </p>
                ))}
              </div>
            )
          }
        </WhenLoaded>
        {session?.may_apply ? (
          verb === "update" && <ReasonField value={reason} onChange={setReason} />
        ) : (
          <NeedsAdministrator job="update the nodes" />
        )}
        <DialogButtons
          label={label}
          error={error}
          disabled={busy || !session?.may_apply || plan.data === undefined}
          onCancel={closeDialog}
        />
      </Form>
    </Dialog>
  );
}

/** Every user may see the plan of an update. */
export function UpdateButton({ verb }: { verb: Verb }) {
  const live = useIsLive();
  return useHasRole(verb === "update" ? "look" : "apply") ? (
    <button type="button" disabled={!live} onClick={() => openDialog.set(<UpdateDialog verb={verb} />)}>
      {WORDING[verb][0]}
    </button>
  ) : null;
}
