// Everything about one group.
import type { Group, Status } from "../../api/cluster-types";
import { useJson } from "../../state/loading";
import { linkTo } from "../../state/route";
import { Boundaries } from "../../ui/Boundary";
import { count, forPeople } from "../../ui/format";
import { Card, Notice, Prose, Time, WhenLoaded } from "../../ui/parts";
import { lookOfGroup, State } from "../../ui/State";
import { GroupButtons } from "../actions/buttons";
import { FilesCard } from "../files/FilesScreen";
import { useFileSets } from "../files/sets";
import { causesOf, Findings, groupsOf, narrowedTo } from "../Findings";
import { DataCard } from "./DataCard";
import { DependencyGraph } from "./DependencyGraph";
import { FailoverCard } from "./FailoverCard";
import { ReplicationCard } from "./ReplicationCard";
import { Resources } from "./Resources";
import { ServedCard } from "./ServedCard";
import { SettingsButtons } from "./SettingsButtons";
import { TrialsCard } from "./TrialsCard";
import { WhyCard } from "./WhyCard";

function Heading({ status, group }: { status: Status; group: Group }) {
  return (
    <div class="spread">
      <div>
        <h1>
          <span class="muted">Group</span> {group.name}
        </h1>
        <p>
          <State {...lookOfGroup(group)} />{" "}
          {!group.draining_to &&
            (group.owner ? `${group.state === "unknown" ? "last known " : ""}on ${group.owner}` : "without a known owner")}
          <span class="muted">
            {group.cause && ` · ${forPeople(group.cause)}`}
            {group.failovers_in_window > 0 && ` · ${count(group.failovers_in_window, "recent failover")}`}
          </span>
        </p>
      </div>
      <GroupButtons status={status} group={group} primary />
    </div>
  );
}

function Notes({ group }: { group: Group }) {
  return (
    <>
      {group.maintenance && (
        <Notice tone="paused">
          <p>
            The group is in maintenance until {group.maintenance_until ? <Time value={group.maintenance_until} /> : "you end it"}.
            clusterd does not respond to its failures{group.maintenance_persistent && ", nor to the loss of its node"}.
          </p>
        </Notice>
      )}
      {group.finishing && (
        <Notice tone="busy">
          Still finishing on {group.finishing.node}: {count(group.finishing.connections, "open connection")}.
        </Notice>
      )}
      {group.note && (
        <Notice tone="info">
          <p>
            <Prose text={group.note} />
          </p>
        </Notice>
      )}
    </>
  );
}

function Details({ status, group }: { status: Status; group: Group }) {
  const path = `groups/${encodeURIComponent(group.name)}` as const;
  const when = `${status.revision} ${group.resources.map((resource) => resource.health).join()}`;
  const configured = useJson(path, { when, everyMs: 2000 });
  const files = useFileSets(status).data?.filter((set) => set.group === group.name) ?? [];
  // If the group is down, the cause can be a problem of the whole cluster, such as lost quorum.
  const down = group.wanted === "online" && ["offline", "unknown"].includes(group.state);
  const findings = causesOf(status).filter((cause) =>
    groupsOf(cause).includes(group.name) ? cause.severity !== "info" : cause.group === null && down && cause.severity === "error",
  );
  return (
    <Boundaries>
      <Heading status={status} group={group} />
      <Notes group={group} />
      <FailoverCard group={group} explained={findings.some(({ code }) => code === group.failover?.code)} />
      {findings.length > 0 && (
        <Card title="Problems">
          <Findings findings={findings.map((cause) => narrowedTo(group.name, cause))} />
        </Card>
      )}
      <ServedCard group={group} configured={configured.data?.resources ?? []} />
      <Card title="Dependencies" tools={<span class="muted small">Arrows show the start order</span>}>
        <WhenLoaded loaded={configured}>{({ resources }) => <DependencyGraph group={group} configured={resources} />}</WhenLoaded>
      </Card>
      {group.resources.map(
        ({ name, type, replication }) =>
          replication && <ReplicationCard key={name} name={name} type={type} replication={replication} />,
      )}
      <DataCard group={group} outdated={status.old_copies ?? []} />
      <SettingsButtons status={status} group={group} />
      <Resources node={status.node} group={group} configured={configured} />
      <WhyCard group={group} />
      <div class="columns">
        <FilesCard sets={files} />
        <TrialsCard trials={group.trials ?? []} />
      </div>
    </Boundaries>
  );
}

export function GroupScreen({ status, name }: { status: Status; name: string }) {
  const group = status.groups.find((each) => each.name === name);
  return group ? (
    <Details status={status} group={group} />
  ) : (
    <div class="card">
      <h1>There is no group named {name}</h1>
      <a href={linkTo()}>See all groups</a>
    </div>
  );
}
