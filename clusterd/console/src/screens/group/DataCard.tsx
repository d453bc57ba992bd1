// The directories whose contents follow the group.
import type { DataDirectory, Group } from "../../api/cluster-types";
import { bytes, duration } from "../../ui/format";
import { Card } from "../../ui/parts";

function promise({ storage, standby_age_ms: age }: DataDirectory, outdatedOn: string | undefined): string {
  if (storage !== "copy") {
    return `${storage === "mirror" ? "Mirrored" : "On shared storage"}: no flushed write is lost.`;
  }
  if (outdatedOn) {
    return `The copy on ${outdatedOn} is outdated, so the group cannot run there.`;
  }
  const ageText = age === null ? "" : `, which is ${duration(age)} old`;
  return `Copied: a move loses nothing, and a failover returns to the last copy${ageText}.`;
}

/** One line for a list of groups: the kinds of storage, and the least free space. */
export function dataSummary(data: DataDirectory[]): string {
  const kinds = new Set(
    data.map(({ storage }) => (storage === "copy" ? "copied" : storage === "mirror" ? "mirrored" : "on shared storage")),
  );
  const free = data.flatMap((each) => each.free_bytes ?? []);
  return `Data ${[...kinds].join(" and ")}${free.length ? `, ${bytes(Math.min(...free))} free` : ""}`;
}

export function DataCard({ group, outdated }: { group: Group; outdated: { mirror: string; node: string }[] }) {
  const data = group.data ?? [];
  return data.length === 0 ? null : (
    <Card title="Data">
      <ul class="rows">
        {data.map((each) => (
          <li key={each.resource}>
            <p>
              <strong>{each.path}</strong>{" "}
              {each.free_bytes !== null && each.total_bytes !== null && (
                <span class="muted small">
                  {bytes(each.free_bytes)} of {bytes(each.total_bytes)} free
                </span>
              )}
            </p>
            <p class="muted small">{promise(each, outdated.find((mark) => mark.mirror === each.resource)?.node)}</p>
          </li>
        ))}
      </ul>
    </Card>
  );
}
