// The copies of a replicated resource: their roles, and how far each one is behind.
import type { Copy, Replication } from "../../api/cluster-types";
import { bytes } from "../../ui/format";
import { Card, Prose, Time } from "../../ui/parts";
import { type Look, State } from "../../ui/State";
import { CommandButton } from "../steps/CommandDialog";

const MODES: Record<string, string> = { sync: "synchronous", strict: "strictly synchronous", async: "asynchronous" };

export function lookOfCopy(copy: Copy): Look {
  if (copy.undecided) {
    return { tone: "bad", label: "waits for your choice" };
  }
  if (copy.kept) {
    return { tone: "warning", label: "preserved, not replicating" };
  }
  if (copy.role === "unknown" && !copy.outdated_since) {
    return { tone: "unknown", label: "unknown" };
  }
  if (copy.outdated_since) {
    return { tone: "warning", label: "outdated" };
  }
  if (copy.current) {
    return { tone: "good", label: "up to date" };
  }
  return { tone: "warning", label: "not up to date" };
}

function modeText(type: string, { mode, by_agent: byAgent }: Replication): string {
  if (byAgent) {
    return "managed by its agent";
  }
  // Redis acknowledges a write before the replica has it, whatever the configured mode is.
  return type === "redis" ? "asynchronous" : (MODES[mode] ?? mode);
}

function commandsFor(name: string, copy: Copy, { primary, by_agent: byAgent }: Replication): string[] {
  if (byAgent || ["primary", "unknown", "rebuilding"].includes(copy.role)) {
    return [];
  }
  const verbs = copy.kept ? ["use", "discard"] : primary ? ["rebuild"] : ["use"];
  return [
    ...(primary && copy.current ? [`copy verify ${name}`] : []),
    ...verbs.map((verb) => `copy ${verb} ${name} --node ${copy.node}`),
  ];
}

export function ReplicationCard({ name, type, replication }: { name: string; type: string; replication: Replication }) {
  return (
    <Card title={`Replication of ${name}`} tools={<span class="tag">{modeText(type, replication)}</span>}>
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
            <div class="buttons next-steps">
              {commandsFor(name, copy, replication).map((command) => (
                <CommandButton key={command} command={command} />
              ))}
            </div>
          </div>
        ))}
      </div>
    </Card>
  );
}
