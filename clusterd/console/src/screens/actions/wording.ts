// What each action is called, and what it does.
import type { Action } from "../../api/console-types";

interface Wording {
  title: string;
  button: string;
  effect: string;
}

function maintenanceWording({ target, on }: Action): Wording {
  const subject = target || "all groups";
  return on
    ? {
        title: `Start maintenance of ${subject}`,
        button: "Start maintenance",
        effect: "The resources keep running, but clusterd does not restart them or fail over when they fail.",
      }
    : { title: `End maintenance of ${subject}`, button: "End maintenance", effect: "clusterd responds to failures again." };
}

export function wordingOf(action: Action): Wording {
  const { target } = action;
  switch (action.action) {
    case "move":
      return {
        title: `Move ${target} to ${action.to ?? "the other node"}`,
        button: "Move",
        effect: "The other node takes over the group. Clients must reconnect, unless the group has finish-connections.",
      };
    case "online":
      return {
        title: `Bring ${target} online`,
        button: "Bring online",
        effect: `${target} starts, with everything that it depends on.`,
      };
    case "offline":
      return {
        title: `Take ${target} offline`,
        button: "Take offline",
        effect: `${target} stops, with everything that depends on it. It stays offline, even after a failover.`,
      };
    case "restart":
      return {
        title: `Restart ${target}`,
        button: "Restart",
        effect: `${target} stops and starts on the same node, with its dependents. This does not count as a failure.`,
      };
    case "reset":
      return {
        title: `Reset the failures of ${target}`,
        button: "Reset",
        effect: "The failure counts are cleared, and clusterd immediately tries to start the failed resources.",
      };
    case "pause":
      return {
        title: `Pause ${target}`,
        button: "Pause",
        effect: `No group moves or fails over to ${target} until you resume it.`,
      };
    case "resume":
      return { title: `Resume ${target}`, button: "Resume", effect: `${target} can take over groups again.` };
    case "drill":
      return {
        title: `Run a drill with ${target}`,
        button: "Run the drill",
        effect: "The group really moves to the other node and back, and the downtime of both moves is measured.",
      };
    case "maintenance":
      return maintenanceWording(action);
  }
}
