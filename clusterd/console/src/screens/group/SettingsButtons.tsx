// The buttons with which an administrator changes a group as a whole.
import type { Group, Status } from "../../api/cluster-types";
import { useHasRole, useIsLive } from "../../state/cluster";
import { linkTo } from "../../state/route";
import { openDialog } from "../../ui/Dialog";
import { Lazy } from "../../ui/Lazy";
import { Card } from "../../ui/parts";
import { ProcedureButton } from "../wizard/ProcedureButton";

export function SettingsButtons({ status, group: { name } }: { status: Status; group: Group }) {
  const live = useIsLive();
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
        <ProcedureButton call={{ target: "remove", subject: name, options: ["--hand-back"] }} label="Stop protecting it…" />
      </div>
    </Card>
  ) : null;
}
