// The copies of a replicated resource: their roles, and how far each one is behind.
import type { Copy, Replication } from "../../api/cluster-types";
import { bytes } from "../../ui/format";
import { Card, Prose, Time } from "../../ui/parts";
import { type Look, State } from "../../ui/State";

const MODES: Record<string, string> = { sync: "synchronous", strict: "strictly synchronous", async: "asynchronous" };

function lookOfCopy(copy: Copy): Look {
  if (copy.outdated_since) {
    return { tone: "warning", label: "outdated" };
  }
  if (copy.current) {
    return { tone: "good", label: "up to date" };
  }
  return copy.role === "unknown" ? { tone: "unknown", label: "unknown" } : { tone: "warning", label: "not up to date" };
}

export function ReplicationCard({ name, replication }: { name: string; replication: Replication }) {
  return (
    <Card title={`Replication of ${name}`} tools={<span class="tag">{MODES[replication.mode] ?? replication.mode}</span>}>
      <p>
        <Prose text={replication.summary} />
      </p>
      <div class="figures">
        {replication.copies.map((copy) => (
          <div key={copy.node} class="figure">
            <p class="muted small">{copy.node}</p>
            <p class="figure-value">{copy.role}</p>
            <p>
              <State {...lookOfCopy(copy)} />{" "}
              {copy.outdated_since && (
                <>
                  since <Time value={copy.outdated_since} />
                </>
              )}
            </p>
            {copy.role !== "primary" && <p>Lag: {copy.lag_bytes === null ? "unknown" : bytes(copy.lag_bytes)}</p>}
            {copy.progress && <p class="muted small">{copy.progress}</p>}
          </div>
        ))}
      </div>
    </Card>
  );
}
