// The first screen: one verdict, the problems, the pair, and what runs where.
import type { Status } from "../../api/cluster-types";
import { useIsLive } from "../../state/cluster";
import { linkTo } from "../../state/route";
import { Boundaries } from "../../ui/Boundary";
import { capitalised, count, forPeople } from "../../ui/format";
import { Icon, type Tone } from "../../ui/Icon";
import { SEVERITY_TONES } from "../../ui/State";
import { causesOf, Findings } from "../Findings";
import { CurrentUpdate } from "../operations/Operations";
import { Diagram } from "./Diagram";
import { GroupLists } from "./GroupLists";
import { LastFailover } from "./LastFailover";

function toneOf({ diagnosis, groups }: Status): Tone {
  if (!diagnosis) {
    return "unknown";
  }
  if (diagnosis.serving === false && diagnosis.code !== "changing") {
    return "bad";
  }
  if (diagnosis.code === "ok" && groups.some(({ failover }) => failover?.answer === "manual")) {
    return "warning";
  }
  return diagnosis.code === "ok" ? "good" : diagnosis.code === "changing" ? "busy" : SEVERITY_TONES[diagnosis.severity];
}

function Verdict({ status }: { status: Status }) {
  const live = useIsLive();
  const tone = live ? toneOf(status) : "unknown";
  const online = status.groups.filter((group) => group.state === "online").length;
  const unknown = status.groups.filter((group) => group.state === "unknown").length;
  const findings = causesOf(status);
  // Notes are folded away, so that the problems stand out. The root cause is shown even if it is only a note.
  const problems = findings.filter(
    (each) => each.severity !== "info" || each.must_be_shown || each.code === status.diagnosis?.code,
  );
  const notes = findings.filter((finding) => !problems.includes(finding));
  const headline = forPeople(status.diagnosis?.headline ?? "no diagnosis");
  const startsWithName = [...status.nodes, ...status.groups.flatMap((group) => [group, ...group.resources])].some(({ name }) =>
    headline.startsWith(`${name} `),
  );
  return (
    <section class={`verdict tone-${tone}`} aria-label="Summary">
      <div class="verdict-head" aria-live="polite">
        <Icon name={tone} />
        <div>
          <h1>{live ? (startsWithName ? headline : capitalised(headline)) : `Last known state: ${headline}`}</h1>
          <p class="muted">
            {status.groups.length ? (
              `${online.toLocaleString("en")} of ${count(status.groups.length, "group")} ${unknown ? "known to be " : ""}online`
            ) : (
              <>
                There are no groups yet. <a href={linkTo("add")}>Protect a service</a>
              </>
            )}
          </p>
        </div>
      </div>
      {problems.length > 0 && <Findings findings={problems} linked />}
      {notes.length > 0 && (
        <details>
          <summary>{count(notes.length, "note")}</summary>
          <Findings findings={notes} linked />
        </details>
      )}
    </section>
  );
}

export function OverviewScreen({ status }: { status: Status }) {
  return (
    <Boundaries>
      <Verdict status={status} />
      {status.diagnosis?.findings.some(({ code }) => ["updating", "update-stopped"].includes(code)) && <CurrentUpdate />}
      <Diagram status={status} />
      <GroupLists status={status} />
      <LastFailover />
    </Boundaries>
  );
}
