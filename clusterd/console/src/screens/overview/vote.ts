// The name and the state of each kind of third vote.
import type { Status } from "../../api/cluster-types";

const NAMES: Record<string, string> = {
  disk: "Quorum disk",
  witness: "Witness",
  etcd: "etcd",
  fence: "Fence devices",
  gateway: "Gateway",
};

export function voteName({ quorum }: Status): string {
  return NAMES[quorum.third_vote ?? ""] ?? "Third vote";
}

export function voteState({ quorum, diagnosis }: Status): string {
  if (quorum.third_vote === "gateway") {
    return quorum.gateway_responds ? "ok" : "failed";
  }
  if (quorum.third_vote === "fence") {
    return diagnosis?.findings.some(({ code }) => code === "fence-device") ? "failed" : "ok";
  }
  return quorum.state;
}

export function voteWorks(status: Status): boolean {
  return ["ok", "slow"].includes(voteState(status));
}
