// The buttons with which an administrator changes a group as a whole.
import type { Group, Status } from "../../api/cluster-types";
import { useHasRole, useIsLive } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { linkTo } from "../../state/route";
import { openDialog } from "../../ui/Dialog";
import { Lazy } from "../../ui/Lazy";
import { Card, ErrorNotice } from "../../ui/parts";
import { startProcedure } from "../wizard/ProcedureScreen";

export function SettingsButtons({ status, group: { name } }: { status: Status; group: Group }) {
  const live = useIsLive();
  const { busy, error, submit } = useSubmission();
  const policy = (
    <Lazy name="form" load={() => import("./PolicyDialog")}>
      {({ PolicyDialog }) => <PolicyDialog status={status} name={name} />}
    </Lazy>
  );
  return useHasRole("apply") ? (
    <Card title="Settings">
      <div class="buttons">
        <button type="button" disabled={!live} onClick={() => openDialog.set(policy)}>
          Change the policy
        </button>
        <a class="button" href={linkTo("add", "directory", name)}>
          Add a directory
        </a>
        <button
          type="button"
          disabled={!live || busy}
          onClick={() => submit(() => startProcedure("remove", name, ["--hand-back"]))}
        >
          Stop protecting it…
        </button>
      </div>
      <ErrorNotice error={error} />
    </Card>
  ) : null;
}
