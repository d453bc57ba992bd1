// A node's state and its checks, as the daemon reports them.
import type { ClusterNode, Group, Readiness, Status } from "../../api/cluster-types";
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { type Look, lookOf } from "../../ui/State";

export function useReadiness(status: Status): (node: ClusterNode) => Readiness | undefined {
  const mark = `${useEventMark()} ${status.diagnosis?.findings.length ?? 0}`;
  const readiness = useJson("v1/readiness", { when: mark, everyMs: 3000 }).data;
  return (node: ClusterNode) => (node.name === status.node ? readiness?.own : readiness?.peer) ?? undefined;
}

export function nodeLook(status: Status, node: ClusterNode): Look {
  const { tone, label } = lookOf(node.paused && node.state === "up" ? "paused" : node.state);
  const cutOff = node.name !== status.node && status.facts?.peer_writes_slot;
  return { tone, label: node.leaving ? "stopping" : cutOff ? "cut off" : label };
}

/** The groups that would fail over to the node. Each has its own verdict. */
export function standbyGroups({ groups }: Status, node: ClusterNode): Group[] {
  return groups.filter(({ owner }) => owner !== null && owner !== node.name);
}
