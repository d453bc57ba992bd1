// What a file and print server offers: its shares, its queues and the disks below them.
import type { ComponentChildren } from "preact";
import { askNode } from "../../api/client";
import type { Group, Resource } from "../../api/cluster-types";
import type { ConfiguredResource } from "../../api/console-types";
import type { Queue } from "../../api/duty-types";
import { useLoaded } from "../../state/loading";
import { bytes, count } from "../../ui/format";
import { Card, ErrorNotice, StaleNote } from "../../ui/parts";
import { type Look, lookOfResource, State } from "../../ui/State";

interface Item {
  name: string;
  look: Look;
  detail: ComponentChildren;
}

function itemOfQueue({ name, prints, accepts, reason, jobs }: Queue): Item {
  const look: Look =
    prints && accepts ? { tone: "good", label: "ready" } : { tone: "paused", label: prints ? "rejects jobs" : "paused" };
  return { name, look, detail: `${reason && `${reason}, `}${jobs ? count(jobs, "waiting job") : "no waiting jobs"}` };
}

function Items({ title, items }: { title: string; items: Item[] }) {
  return items.length === 0 ? null : (
    <div>
      <h3>{title}</h3>
      <ul class="rows">
        {items.map(({ name, look, detail }) => (
          <li key={name}>
            <p>
              <strong>{name}</strong> <State {...look} />
            </p>
            <p class="muted small">{detail}</p>
          </li>
        ))}
      </ul>
    </div>
  );
}

function Lists({ group, configured }: { group: Group; configured: ConfiguredResource[] }) {
  const load = async () => (group.owner ? askNode("console/served", { resource: group.name }, group.owner) : null);
  const when = group.resources.map(({ state, message }) => state + message).join();
  const loaded = useLoaded(`${group.name} ${group.owner}`, load, { when, everyMs: 5000 });
  const queues = loaded.data?.queues ?? [];
  const disks = loaded.data?.disks ?? [];
  const attributesOf = ({ name }: Resource) => configured.find((each) => each.name === name)?.attributes ?? {};
  const items = (type: string, attribute: string, detail: (resource: Resource) => string) =>
    group.resources
      .filter((each) => each.type === type)
      .map((each) => ({ name: attributesOf(each)[attribute] ?? each.name, look: lookOfResource(each), detail: detail(each) }));
  const room = (resource: Resource) => {
    const disk = resource.state === "online" && disks.find((each) => each.resource === resource.name);
    return disk ? `${bytes(disk.free_bytes)} of ${bytes(disk.total_bytes)} free` : "";
  };
  const unseen = items("print-queue", "queue", () => "").filter(({ name }) => !queues.some((each) => each.name === name));
  return (
    <>
      {loaded.data ? <StaleNote loaded={loaded} /> : <ErrorNotice error={loaded.error} />}
      <div class="served">
        <Items
          title="Shares"
          items={items(
            "file-share",
            "share",
            (each) => `${attributesOf(each).protocol?.toUpperCase()}, ${attributesOf(each).path}`,
          )}
        />
        <Items title="Print queues" items={[...queues.map(itemOfQueue), ...unseen]} />
        <Items title="Disks" items={items("filesystem", "mount", room)} />
      </div>
    </>
  );
}

export function ServedCard({ group, configured }: { group: Group; configured: ConfiguredResource[] }) {
  const serves =
    group.resources.some(({ type }) => type === "file-share" || type === "print-queue") ||
    configured.some(({ attributes }) => attributes.unit === "cups.service");
  return serves && configured.length > 0 ? (
    <Card title="Shares, queues and disks">
      <Lists group={group} configured={configured} />
    </Card>
  ) : null;
}
