// The daemon's verdict on a group: whether it fails over, and what that would lose. The page makes no judgement of its own.
import type { FailoverVerdict, Group } from "../../api/cluster-types";
import { capitalised } from "../../ui/format";
import type { Tone } from "../../ui/Icon";
import { Card, Prose, Time } from "../../ui/parts";
import { type Look, State } from "../../ui/State";
import { NextSteps } from "../steps/NextSteps";

const TONES: Record<string, Tone> = { automatic: "good", "at-risk": "warning", manual: "warning", no: "bad", offline: "off" };

export function lookOfVerdict(verdict: FailoverVerdict | undefined): Look {
  return { tone: TONES[verdict?.answer ?? ""] ?? "unknown", label: capitalised(verdict?.label ?? "failover not known") };
}

function lossOf(verdict: FailoverVerdict | undefined): string {
  if (!verdict || ["no", "offline"].includes(verdict.answer)) return "";
  const choice = verdict.left_out?.length ? ` You have left out ${verdict.left_out.join(", ")}.` : "";
  return `A failover loses ${verdict.loss_text}.${choice}`;
}

export function FailoverLine({ group: { failover } }: { group: Group }) {
  return (
    <div class="failover-line">
      <State {...lookOfVerdict(failover)} /> <span class="muted small">{lossOf(failover)}</span>
    </div>
  );
}

const EVIDENCE: Record<string, string> = {
  "ran-unchanged": "nothing has changed since it last ran",
  ran: "it last ran",
  "trial-passed": "a trial start passed",
  "trial-partial": "a trial start passed in part",
  "trial-failed": "a trial start failed",
  none: "no start is recorded",
};

function Evidence({ kind, node, at, remark }: NonNullable<Group["evidence"]>) {
  return (
    <p class="muted small">
      Evidence: {EVIDENCE[kind] ?? kind} on {node}
      {at && kind !== "none" && (
        <>
          {" "}
          (<Time value={at} />)
        </>
      )}
      {remark && `; ${remark}`}.
    </p>
  );
}

/** `explained` says that the screen already lists the reason as a problem. */
export function FailoverCard({ group, explained }: { group: Group; explained: boolean }) {
  const { reason, next } = explained ? { reason: null, next: null } : (group.failover ?? {});
  return (
    <Card title="Failover">
      <FailoverLine group={group} />
      {!group.failover && <p class="muted">The running clusterd is older than this console, and gives no verdict.</p>}
      {reason && (
        <p>
          <Prose text={reason} />
        </p>
      )}
      {next && (
        <div>
          <p class="muted">
            Next step: <Prose text={next} />
          </p>
          <NextSteps finding={{ steps: group.failover?.steps, group: group.name, node: null, resource: null }} />
        </div>
      )}
      {group.evidence && <Evidence {...group.evidence} />}
    </Card>
  );
}
