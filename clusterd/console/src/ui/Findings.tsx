// Problems, each with its next step. The daemon lists the root cause first.
import type { Finding } from "../api/cluster-types";
import { linkTo } from "../state/route";
import { Icon } from "./Icon";
import { Prose, useFirst } from "./parts";
import { SEVERITY_TONES } from "./State";

export function Findings({ findings, linked }: { findings: Finding[]; linked?: boolean }) {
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
            </div>
          </li>
        ))}
      </ul>
      {more}
    </>
  );
}
