// Problems, each with its next step. The daemon lists the root cause first.
import type { Finding, Status } from "../api/cluster-types";
import { linkTo } from "../state/route";
import { count } from "../ui/format";
import { Icon } from "../ui/Icon";
import { Prose, useFirst } from "../ui/parts";
import { SEVERITY_TONES } from "../ui/State";
import { NextSteps } from "./steps/NextSteps";

/** A finding, with the groups that it affects and the other findings that have the same cause. */
export interface Cause extends Finding {
  groups?: string[];
  related?: Finding[];
}

const MOST_LINKS = 8;

/** An older daemon does not group its findings. */
export function causesOf({ diagnosis }: Status): Cause[] {
  const all = diagnosis?.findings ?? [];
  return (
    diagnosis?.problems?.map((each) => ({ ...each, related: each.findings.slice(1).flatMap((index) => all[index] ?? []) })) ?? all
  );
}

export function groupsOf({ groups, group }: Cause): string[] {
  return groups ?? (group ? [group] : []);
}

/** If several groups have the same finding, a group's screen must offer its own next step. */
export function narrowedTo(group: string, cause: Cause): Cause {
  const own = [cause, ...(cause.related ?? [])].filter((each) => each.group === null || each.group === group);
  const first = own.find(({ code }) => code === cause.code) ?? cause;
  return { ...first, related: own.filter((each) => each !== first) };
}

function Affected({ groups }: { groups: string[] }) {
  return groups.length === 0 ? null : (
    <p class="buttons">
      <span class="muted">Affects:</span>
      {groups.slice(0, MOST_LINKS).map((name) => (
        <a key={name} href={linkTo("group", name)} aria-label={`Open ${name}`}>
          {name}
        </a>
      ))}
      {groups.length > MOST_LINKS && `and ${groups.length - MOST_LINKS} more`}
    </p>
  );
}

/** The problems of another pair are `foreign`, and get no buttons. */
export function Findings({ findings, linked, foreign }: { findings: Cause[]; linked?: boolean; foreign?: boolean }) {
  const [shown, more] = useFirst(findings, Math.max(3, findings.map((each) => each.must_be_shown).lastIndexOf(true) + 1), 20);
  return (
    <>
      <ul class="findings">
        {shown.map((finding, index) => (
          <li key={index} class={`tone-${SEVERITY_TONES[finding.severity]}`}>
            <Icon name={SEVERITY_TONES[finding.severity]} />
            <div>
              <p class={finding.severity === "info" ? "" : "strong"}>
                <span class="unseen">{finding.severity}: </span>
                <Prose text={finding.message} />
              </p>
              {linked && <Affected groups={groupsOf(finding)} />}
              {finding.next && (
                <p class="muted">
                  Next step: <Prose text={finding.next} />
                </p>
              )}
              {!foreign && <NextSteps finding={finding} />}
              {finding.related?.[0] && (
                <details class="small">
                  <summary>{count(finding.related.length, "related finding")}</summary>
                  <Findings findings={finding.related} />
                </details>
              )}
            </div>
          </li>
        ))}
      </ul>
      {more}
    </>
  );
}
