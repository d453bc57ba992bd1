// All actions in one place, and the actions that were recently run through this console.
import { useMemo, useState } from "preact/hooks";
import type { Status } from "../../api/cluster-types";
import { operations, useSession } from "../../state/cluster";
import { linkTo } from "../../state/route";
import { useStore } from "../../state/store";
import { Dialog } from "../../ui/Dialog";
import { Card, Search, Time, useFirst } from "../../ui/parts";
import { lookOf, lookOfGroup, State } from "../../ui/State";
import { UpdateButton } from "../operations/UpdateDialog";
import { matchingGroups } from "../overview/GroupLists";
import { CommandButton } from "../steps/CommandDialog";
import { titleOfProcedure } from "../wizard/ProcedureButton";
import { GroupButtons, MaintenanceButton, NodeButton } from "./buttons";
import { gapText, OperationView } from "./OperationView";

function Groups({ status }: { status: Status }) {
  const [search, setSearch] = useState("");
  const groups = useMemo(() => matchingGroups(status.groups, search), [status.groups, search]);
  const [shown, more] = useFirst(groups, 10, 50);
  const tools = (status.groups.length > 8 || search) && (
    <Search label="Find a group or resource" value={search} onChange={setSearch} />
  );
  return (
    <Card title="Groups" tools={tools}>
      {groups.length === 0 && <p class="muted">No group was found.</p>}
      <ul class="rows">
        {shown.map((group) => (
          <li key={group.name} class="spread">
            <div>
              <a class="strong" href={linkTo("group", group.name)}>
                {group.name}
              </a>
              <p>
                <State {...lookOfGroup(group)} /> {group.owner && !group.draining_to && <span class="muted">on {group.owner}</span>}
              </p>
            </div>
            <GroupButtons status={status} group={group} />
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}

function Nodes({ status }: { status: Status }) {
  return (
    <Card title="Nodes">
      <ul class="rows">
        {status.nodes.map((node) => (
          <li key={node.name} class="spread">
            <p>
              <a href={linkTo("node", node.name)}>
                <strong>{node.name}</strong>
              </a>{" "}
              <State {...lookOf(node.state)} />
            </p>
            <NodeButton node={node} />
          </li>
        ))}
        <li class="spread">
          <strong>All groups on both nodes</strong>
          <MaintenanceButton target="" active={status.groups.length > 0 && status.groups.every((group) => group.maintenance)} />
        </li>
        <li class="buttons">
          <UpdateButton verb="update" />
          {["check-standby", "check-standby --trial", "alert test"].map((command) => (
            <CommandButton key={command} command={command} />
          ))}
        </li>
      </ul>
    </Card>
  );
}

function Recent() {
  const all = useStore(operations);
  const [shown, more] = useFirst(all, 10);
  const [openId, setOpenId] = useState("");
  const open = all.find((operation) => operation.id === openId);
  return (
    <Card title="Recent actions in this console" tools={<a href={linkTo("history", "events")}>All events</a>}>
      {all.length === 0 && <p class="muted">No action has been run yet.</p>}
      <ul class="rows">
        {shown.map((operation) => (
          <li key={operation.id} class="spread unwrapped">
            <div>
              <p>
                <strong>
                  {operation.action === "procedure"
                    ? titleOfProcedure(operation)
                    : `${operation.action === "command" ? "" : operation.action} ${operation.target}`}
                </strong>{" "}
                <State {...lookOf(operation.state)} />{" "}
                {operation.gaps[0] && <span class="tag">{gapText(operation, operation.gaps[0])}</span>}
              </p>
              <p class="muted small">
                <Time value={operation.started_ms} /> by {operation.user}
                {operation.reason && `: ${operation.reason}`}
              </p>
            </div>
            {operation.action === "procedure" ? (
              <a class="button" href={linkTo("procedure", operation.id)}>
                Details
              </a>
            ) : (
              <button type="button" onClick={() => setOpenId(operation.id)}>
                Details
              </button>
            )}
          </li>
        ))}
      </ul>
      {more}
      {open && (
        <Dialog title={`${open.action} ${open.target}`} onClose={() => setOpenId("")}>
          <OperationView id={open.id} onClose={() => setOpenId("")} />
        </Dialog>
      )}
    </Card>
  );
}

export function ActionsScreen({ status }: { status: Status }) {
  return (
    <>
      <div>
        <h1>Actions</h1>
        <p class="muted">Each action shows its forecast first. Nothing changes until you confirm it.</p>
      </div>
      <Groups status={status} />
      <div class="columns">
        <Nodes status={status} />
        {useSession()?.role === "operate" && <Recent />}
      </div>
    </>
  );
}
