// Each resource of a group with its state, its health checks and its actions.
import type { Group, Resource } from "../../api/cluster-types";
import type { ConfiguredResource, HealthCheck } from "../../api/console-types";
import { useHasRole } from "../../state/cluster";
import type { Loaded } from "../../state/loading";
import { linkTo } from "../../state/route";
import { count, duration, someNames } from "../../ui/format";
import { Card, Prose, StaleNote, Time, useFirst } from "../../ui/parts";
import { lookOf, lookOfResource, State } from "../../ui/State";
import { ResourceButtons } from "../actions/buttons";
import { LogButton } from "../steps/LogDialog";

// The first of these attributes that a resource has tells an administrator which thing the resource is.
const TELLING_ATTRIBUTES = ["dns-name", "address", "unit", "mount", "path", "device", "drbd", "destination", "agent", "command"];

interface RowProps {
  resource: Resource;
  /** The group's owner, unless that is the console's own node. */
  remoteOwner: string | null;
}

function Checks({ resource, checks, remoteOwner }: RowProps & { checks: HealthCheck[] }) {
  if (checks.length === 0) {
    return <p class="muted small">{resource.replication ? "Checked by clusterd" : "No health check"}</p>;
  }
  if (resource.state !== "online") {
    return <p class="muted small">{someNames(checks.map((check) => check.agent))}: checked only while online</p>;
  }
  return (
    <ul>
      {checks.map((check, index) => {
        // The health of a resource is that of its worst check.
        const implied = (checks.length === 1 || resource.health === "ok") && resource.health !== "none";
        const result = check.result ?? (implied ? resource.health : null);
        const look = result
          ? lookOf(result)
          : { tone: "unknown" as const, label: remoteOwner ? `see ${remoteOwner}` : "no result yet" };
        return (
          <li key={index}>
            <State tone={look.tone} label={`${check.agent} check: ${look.label}`} />{" "}
            {check.latency_ms !== null && <span class="muted small number">{duration(check.latency_ms)}</span>}
          </li>
        );
      })}
      {remoteOwner && <li class="muted small">The latency is shown in the console of {remoteOwner}.</li>}
    </ul>
  );
}

function ResourceRow({ resource, configured, remoteOwner }: RowProps & { configured: ConfiguredResource | undefined }) {
  const detail = TELLING_ATTRIBUTES.map((name) => configured?.attributes[name]).find(Boolean);
  const mayEdit = useHasRole("apply");
  return (
    <li class="resource">
      <div>
        <strong>{resource.name}</strong> <span class="muted small">{resource.type}</span>
        {detail && (
          <p class="address clipped" title={detail}>
            {detail}
          </p>
        )}
        {configured && configured.depends.length > 0 && (
          <p class="muted small">Depends on {configured.depends_text || someNames(configured.depends)}</p>
        )}
      </div>
      <div>
        <State {...lookOfResource(resource)} />
        <p class="muted small">
          {Date.parse(resource.since) > 0 && (
            <>
              since <Time value={resource.since} />
            </>
          )}
          {resource.restarts_in_window > 0 && `, ${count(resource.restarts_in_window, "recent restart")}`}
          {resource.stale_ms > 0 && `, last reported ${duration(resource.stale_ms)} ago`}
        </p>
        {resource.retry && (
          <p class="muted small">
            Next attempt at <Time value={resource.retry} />
          </p>
        )}
      </div>
      <div>{configured && <Checks remoteOwner={remoteOwner} resource={resource} checks={configured.checks} />}</div>
      <details class="actions">
        <summary>
          Actions<span class="unseen"> ({resource.name})</span>
        </summary>
        <div class="buttons">
          <ResourceButtons resource={resource} />
          <LogButton resource={resource.name} node={remoteOwner} label="Log" />
          {mayEdit &&
            ["Edit", "Remove"].map((verb) => (
              <a key={verb} class="button" href={linkTo("configuration", verb.toLowerCase(), resource.name)}>
                {verb}
                <span class="unseen"> ({resource.name})</span>
              </a>
            ))}
        </div>
      </details>
      {resource.message && (
        <p class="resource-message">
          <Prose text={resource.message} />
        </p>
      )}
    </li>
  );
}

interface Props {
  node: string;
  group: Group;
  configured: Loaded<{ resources: ConfiguredResource[] }>;
}

export function Resources({ node, group, configured }: Props) {
  const [shown, more] = useFirst(group.resources, 50);
  return (
    <Card title="Resources">
      <StaleNote loaded={configured} />
      <ul class="rows">
        {shown.map((resource) => (
          <ResourceRow
            key={resource.name}
            remoteOwner={group.owner === node ? null : group.owner}
            resource={resource}
            configured={configured.data?.resources.find(({ name }) => name === resource.name)}
          />
        ))}
      </ul>
      {more}
    </Card>
  );
}
