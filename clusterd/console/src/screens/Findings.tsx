// Problems, each with its next step. The daemon lists the root cause first.
import type { Finding } from "../api/cluster-types";
import { linkTo } from "../state/route";
import { Icon } from "../ui/Icon";
import { Prose, useFirst } from "../ui/parts";
import { SEVERITY_TONES } from "../ui/State";
import { NextSteps } from "./steps/NextSteps";

/** The problems of another pair are `foreign`, and get no buttons. */
export function Findings({ findings, linked, foreign }: { findings: Finding[]; linked?: boolean; foreign?: boolean }) {
  const [shown, more] = useFirst(findings, 3, 20);
  return (
    <>
      <ul class="findings">
        {shown.map((finding, index) => (
          <li key={index} class={`tone-${SEVERITY_TONES[finding.severity]}`}>
            <Icon name={SEVERITY_TONES[finding.severity]} />
            <div>
              <p class={finding.severity === "info" ? "" : "strong"}>
                <span class="unseen">{finding.severity}: </span>
                <Prose text={finding.message} />{" "}
                {linked && finding.group && <a href={linkTo("group", finding.group)}>Open {finding.group}</a>}
              </p>
              {finding.next && (
                <p class="muted">
                  Next step: <Prose text={finding.next} />
                </p>
              )}
              {!foreign && <NextSteps finding={finding} />}
            </div>
          </li>
        ))}
      </ul>
      {more}
    </>
  );
}
