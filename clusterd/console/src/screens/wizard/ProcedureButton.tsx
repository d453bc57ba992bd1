// Starts a procedure, and opens its screen. The procedure asks before it changes anything.
import type { Operation, ProcedureAction } from "../../api/console-types";
import { startOperation, useIsLive } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { linkTo } from "../../state/route";
import { ErrorNotice } from "../../ui/parts";

export type ProcedureCall = Omit<ProcedureAction, "action">;

const TITLES: Record<string, string> = {
  protect: "Protect",
  "add share": "Share",
  "add data": "Add the directory",
  remove: "Hand back",
};

export function titleOfProcedure({ target, subject }: Pick<Operation, "target" | "subject">): string {
  return `${TITLES[target] ?? target} ${subject ?? ""}`;
}

export async function startProcedure(call: ProcedureCall): Promise<void> {
  location.hash = linkTo("procedure", await startOperation({ action: "procedure", ...call }, ""));
}

export function ProcedureButton({ call, label }: { call: ProcedureCall; label: string }) {
  const { busy, error, submit } = useSubmission();
  const live = useIsLive();
  return (
    <>
      <button type="button" disabled={!live || busy} onClick={() => submit(() => startProcedure(call))}>
        {label}
      </button>
      <ErrorNotice error={error} />
    </>
  );
}
