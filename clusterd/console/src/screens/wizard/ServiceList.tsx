// The services that run on this node, of which the user chooses one.
import { useState } from "preact/hooks";
import { askNode } from "../../api/client";
import type { RunningService } from "../../api/console-types";
import { useLoaded } from "../../state/loading";
import { TextField, WhenLoaded } from "../../ui/parts";

const DATABASE_UNIT = /^(postgresql|mariadb|mysqld?|redis|valkey)\b/;

interface Props {
  node: string;
  onlyDatabases: boolean;
  chosen: string;
  onChange: (unit: string) => void;
}

function Rows({ services, chosen, onChange }: Pick<Props, "chosen" | "onChange"> & { services: RunningService[] }) {
  return (
    <>
      {services.map((service) => (
        <label key={service.unit} class="option">
          <input type="radio" name="service" checked={service.unit === chosen} onChange={() => onChange(service.unit)} />
          <span>
            <strong>{service.unit.replace(/\.service$/, "")}</strong>{" "}
            {service.group && <span class="tag">already in the group {service.group}</span>}
            <span class="muted small">
              {service.description}
              {service.ports.length > 0 && ` · TCP ${service.ports.slice(0, 6).join(", ")}`}
            </span>
          </span>
        </label>
      ))}
    </>
  );
}

function Lists({ node, onlyDatabases, all, ...choice }: Props & { all: RunningService[] }) {
  const services = all.filter(({ unit }) => !onlyDatabases || DATABASE_UNIT.test(unit));
  const applications = services.filter((each) => !each.serves_machine);
  const [isUnlisted] = useState(choice.chosen !== "" && !applications.some(({ unit }) => unit === choice.chosen));
  const system = services.filter((each) => each.serves_machine);
  return (
    <>
      {applications.length === 0 && (
        <p class="muted">
          No {onlyDatabases ? "PostgreSQL, MariaDB or Redis server runs outside the cluster" : "application runs"} on {node}.
          Install and start it first.
        </p>
      )}
      <Rows services={applications} {...choice} />
      <details open={isUnlisted || undefined}>
        <summary>Other services</summary>
        <TextField
          label="Name of the unit"
          help="For a job that was interrupted and has left its service stopped."
          value={choice.chosen}
          onChange={choice.onChange}
        />
        <Rows services={system} {...choice} />
      </details>
    </>
  );
}

export function ServiceList(props: Props) {
  const loaded = useLoaded("services", () => askNode("console/services"), { everyMs: 15_000 });
  return (
    <fieldset class="options">
      <legend>
        {props.onlyDatabases ? "Databases" : "Services"} that run on {props.node}
      </legend>
      <WhenLoaded loaded={loaded}>{({ services }) => <Lists all={services} {...props} />}</WhenLoaded>
    </fieldset>
  );
}
