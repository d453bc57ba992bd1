// The buttons that open the dialog of an action. Read-only users get them too, because every user may see a forecast.
import type { ComponentChildren } from "preact";
import type { ClusterNode, Group, Resource, Status } from "../../api/cluster-types";
import type { Action } from "../../api/console-types";
import { useIsLive } from "../../state/cluster";
import { openDialog } from "../../ui/Dialog";
import { Icon } from "../../ui/Icon";
import { ActionDialog } from "./ActionDialog";

export function ActionButton({ action, primary, children }: { action: Action; primary?: boolean; children: ComponentChildren }) {
  return (
    <button
      type="button"
      class={primary ? "primary" : ""}
      disabled={!useIsLive()}
      onClick={() => openDialog.set(<ActionDialog initial={action} />)}
    >
      {children}
      <span class="unseen">{action.target && ` (${action.target})`}</span>
    </button>
  );
}

export function MoveButton({ status, group, primary }: { status: Status; group: Group; primary?: boolean }) {
  // The request names the target node. If the group moves while the dialog is open, the request does not move it back.
  const other = status.nodes.find((node) => node.name !== group.owner);
  const to = other?.name;
  const obstacle = other?.state === "down" ? "down" : other?.paused ? "paused" : "";
  return (
    <ActionButton action={{ action: "move", target: group.name, to }} primary={primary && !obstacle}>
      <Icon name={to === status.nodes[0].name ? "left" : "right"} /> Move to {to}
      {obstacle && (
        <span class="muted" aria-hidden>
          {" "}
          ({obstacle})
        </span>
      )}
    </ActionButton>
  );
}

export function NodeButton({ node }: { node: ClusterNode }) {
  return node.paused ? (
    <ActionButton action={{ action: "resume", target: node.name, failback: true }}>Resume</ActionButton>
  ) : (
    <ActionButton action={{ action: "pause", target: node.name, drain: true }}>Pause</ActionButton>
  );
}

export function MaintenanceButton({ target, active }: { target: string; active: boolean }) {
  return (
    <ActionButton action={{ action: "maintenance", target, on: !active, ...(!active && { for_ms: 3_600_000 }) }}>
      {active ? "End maintenance" : "Maintenance"}
    </ActionButton>
  );
}

export function GroupButtons({ status, group, primary }: { status: Status; group: Group; primary?: boolean }) {
  const target = group.name;
  const hasFailures =
    group.failovers_in_window > 0 || group.resources.some((each) => each.state === "failed" || each.restarts_in_window);
  return (
    <div class="buttons">
      <MoveButton status={status} group={group} primary={primary} />
      {group.state !== "online" && <ActionButton action={{ action: "online", target }}>Bring online</ActionButton>}
      {group.wanted === "online" && <ActionButton action={{ action: "restart", target }}>Restart</ActionButton>}
      {(group.wanted === "online" || group.state !== "offline") && (
        <ActionButton action={{ action: "offline", target }}>Take offline</ActionButton>
      )}
      <MaintenanceButton target={target} active={group.maintenance} />
      {group.state === "online" && <ActionButton action={{ action: "drill", target }}>Drill</ActionButton>}
      {hasFailures && <ActionButton action={{ action: "reset", target }}>Reset failures</ActionButton>}
    </div>
  );
}

export function ResourceButtons({ resource: { name: target, state } }: { resource: Resource }) {
  return (
    <>
      {state === "online" && <ActionButton action={{ action: "restart", target }}>Restart</ActionButton>}
      {state === "failed" && <ActionButton action={{ action: "reset", target }}>Reset</ActionButton>}
      {state === "offline" ? (
        <ActionButton action={{ action: "online", target }}>Bring online</ActionButton>
      ) : (
        <ActionButton action={{ action: "offline", target }}>Take offline</ActionButton>
      )}
    </>
  );
}
