// Past failovers and events.
import { useMemo, useState } from "preact/hooks";
import type { ClusterEvent, Status } from "../../api/cluster-types";
import { events } from "../../state/cluster";
import { linkTo } from "../../state/route";
import { useStore } from "../../state/store";
import { count } from "../../ui/format";
import { Choice, Search, Tabs } from "../../ui/parts";
import { Operations } from "../operations/Operations";
import { EventList } from "./EventList";
import { Failovers } from "./Failovers";

const SEVERITIES = ["info", "warning", "error", "critical"];

interface Filter {
  search: string;
  severity: string;
  node: string;
  group: string;
}

function matches(event: ClusterEvent, filter: Filter): boolean {
  const text = [event.message, event.evidence, event.kind, event.id, event.group, event.resource].join(" ").toLowerCase();
  return (
    SEVERITIES.indexOf(event.severity) >= SEVERITIES.indexOf(filter.severity) &&
    (!filter.node || event.node === filter.node) &&
    (!filter.group || event.group === filter.group) &&
    filter.search
      .toLowerCase()
      .split(/\s+/)
      .every((word) => text.includes(word))
  );
}

function Events({ status, group }: { status: Status; group: string }) {
  const all = useStore(events);
  const [filter, setFilter] = useState<Filter>({ search: "", severity: "", node: "", group });
  const matching = useMemo(() => all.filter((event) => matches(event, filter)), [all, filter]);
  const groups = useMemo(
    () => [...new Set([group, ...all.map((event) => event.group ?? "")])].filter(Boolean).sort(),
    [all, group],
  );
  const field = (name: keyof Filter) => ({
    value: filter[name],
    onChange: (value: string) => setFilter({ ...filter, [name]: value }),
  });
  const options = (names: string[]) => [["", "All"] as const, ...names.map((name) => [name, name] as const)];
  return (
    <div class="card">
      <div class="filters">
        <Search label="Search the events" {...field("search")} />
        <Choice label="Lowest severity" options={options(SEVERITIES.slice(1))} {...field("severity")} />
        <Choice label="Node" options={options(status.nodes.map((node) => node.name))} {...field("node")} />
        <Choice label="Group" options={options(groups)} {...field("group")} />
      </div>
      <p class="muted small" role="status">
        {matching.length} of the newest {count(all.length, "event")}. Open an event to see its explanation.
      </p>
      <EventList events={matching} first={50} />
    </div>
  );
}

export function HistoryScreen({ status, path: [tab, item] }: { status: Status; path: string[] }) {
  const tabs = [
    { name: "Failovers", href: linkTo("history"), current: tab !== "events" && tab !== "operations" },
    { name: "Events", href: linkTo("history", "events"), current: tab === "events" },
    { name: "Updates and drills", href: linkTo("history", "operations"), current: tab === "operations" },
  ];
  return (
    <>
      <div class="spread">
        <h1>History</h1>
        <Tabs label="History" tabs={tabs} />
      </div>
      {tab === "events" ? (
        <Events key={item} status={status} group={item ?? ""} />
      ) : tab === "operations" ? (
        <Operations />
      ) : (
        <Failovers id={item} />
      )}
    </>
  );
}
