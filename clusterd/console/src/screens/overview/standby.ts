// Decides whether a node could take over its peer's groups now.
import type { ClusterNode, Readiness, Status } from "../../api/cluster-types";
import { useEventMark } from "../../state/cluster";
import { useJson } from "../../state/loading";
import { count } from "../../ui/format";
import { type Look, lookOf } from "../../ui/State";
import { voteWorks } from "./vote";

export function useReadiness(status: Status): (node: ClusterNode) => Readiness | undefined {
  const mark = `${useEventMark()} ${status.diagnosis?.findings.length ?? 0}`;
  const readiness = useJson<Record<"own" | "peer", Readiness | null>>("v1/readiness", { when: mark, everyMs: 3000 }).data;
  return (node: ClusterNode) => (node.name === status.node ? readiness?.own : readiness?.peer) ?? undefined;
}

export function nodeLook(status: Status, node: ClusterNode): Look {
  const { tone, label } = lookOf(node.paused && node.state === "up" ? "paused" : node.state);
  const cutOff = node.name !== status.node && status.facts?.peer_writes_slot;
  return { tone, label: node.leaving ? "stopping" : cutOff ? "cut off" : label };
}

export function standbyLook(status: Status, node: ClusterNode, checks: Readiness | undefined): Look {
  if (node.paused) {
    return { tone: "paused", label: "Takes no groups while paused" };
  }
  if (node.state === "unknown") {
    return { tone: "unknown", label: "No contact with this node" };
  }
  if (node.state !== "up" || node.leaving) {
    return { tone: "bad", label: "Cannot take over" };
  }
  if (status.role !== "joined") {
    return { tone: "warning", label: "Runs without a standby" };
  }
  const readsVote = node.name === status.node || status.quorum.disk === null || status.facts?.peer_reads_disk !== false;
  if (!voteWorks(status) || !readsVote) {
    return { tone: "warning", label: "No takeover without the third vote" };
  }
  if (node.flapping) {
    return { tone: "warning", label: "Was lost repeatedly" };
  }
  if (!checks) {
    return { tone: "unknown", label: "Readiness not checked yet" };
  }
  if (checks.lacks.length) {
    return { tone: "warning", label: `Not ready to take over: ${count(checks.lacks.length, "problem")}` };
  }
  const blocked = status.diagnosis?.findings.some(
    (finding) => ["outdated-replica", "network-down"].includes(finding.code) && finding.node === node.name,
  );
  const lacksData = status.groups
    .filter((group) => group.wanted === "online" && group.owner !== node.name)
    .flatMap((group) => group.resources.flatMap(({ replication }) => replication?.copies ?? []))
    .some((copy) => copy.node === node.name && !copy.current);
  return blocked || lacksData
    ? { tone: "warning", label: "Not ready for every group" }
    : { tone: "good", label: "No problem found for a takeover" };
}
