// Decides whether a node could take over its peer's groups now.
import type { ClusterNode, Readiness, Status } from "../../api/cluster-types";
import { count } from "../../ui/format";
import type { Look } from "../../ui/State";
import { voteWorks } from "./vote";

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
  return blocked ? { tone: "warning", label: "Not ready for every group" } : { tone: "good", label: "Ready to take over" };
}
