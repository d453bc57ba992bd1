// The results of the standby's trial starts.
import type { Trial } from "../../api/cluster-types";
import { Card, Prose, Time, useFirst } from "../../ui/parts";
import { type Look, lookOf, State } from "../../ui/State";
import { CommandButton } from "../steps/CommandDialog";

const LOOKS: Record<string, Look> = {
  passed: { tone: "good", label: "passed" },
  started: { tone: "good", label: "started, health not checked" },
  "configuration-tested": { tone: "good", label: "passed a configuration test" },
  "not-run": { tone: "off", label: "could not be tried" },
};

export function TrialsCard({ trials }: { trials: Trial[] }) {
  const [shown, more] = useFirst(
    trials.toSorted((a, b) => Number(b.outcome === "failed") - Number(a.outcome === "failed")),
    10,
    100,
  );
  return trials.length === 0 ? null : (
    <Card title="Trial starts" tools={<CommandButton command="check-standby --trial" />}>
      <ul class="rows">
        {shown.map((trial) => (
          <li key={trial.resource + trial.node}>
            <p>
              <strong>{trial.resource}</strong> <State {...(LOOKS[trial.outcome] ?? lookOf(trial.outcome))} />{" "}
              <span class="muted small">
                on {trial.node} at <Time value={trial.at} />
              </span>
            </p>
            {trial.message && (
              <p class="muted small">
                <Prose text={trial.message} />
              </p>
            )}
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}
