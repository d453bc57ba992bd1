// Everything about one node.
import type { ClusterNode, Finding, Lack, Readiness, Severity, Status } from "../api/cluster-types";
import { events } from "../state/cluster";
import { linkTo } from "../state/route";
import { useStore } from "../state/store";
import { Boundaries } from "../ui/Boundary";
import { Card } from "../ui/parts";
import { lookOf, State } from "../ui/State";
import { NodeButton } from "./actions/buttons";
import { causesOf, Findings } from "./Findings";
import { TrialsCard } from "./group/TrialsCard";
import { EventList } from "./history/EventList";
import { GroupList } from "./overview/GroupLists";
import { nodeLook, standbyGroups, useReadiness } from "./overview/standby";
import { CommandButton } from "./steps/CommandDialog";
import { LogButton } from "./steps/LogDialog";

interface Props {
  status: Status;
  node: ClusterNode;
}

function Takeover({ node, checks }: { node: ClusterNode; checks: Readiness | undefined }) {
  const asFindings = (severity: Severity, lacks: Lack[] = []) =>
    lacks.map(({ resource, what, todo }): Finding => {
      const message = resource ? `${resource}: ${what}` : what;
      return { code: "", severity, node: node.name, group: null, resource, message, next: todo ?? "" };
    });
  const findings = [...asFindings("warning", checks?.lacks), ...asFindings("info", checks?.remarks)];
  return (
    <Card title="Checks">
      {!checks && <p class="muted">This node has reported no checks.</p>}
      {findings.length > 0 && <Findings findings={findings} />}
      <div class="buttons">
        {["check-standby", "compare", "clients"].map((command) => (
          <CommandButton key={command} command={command} />
        ))}
      </div>
    </Card>
  );
}

function Connections({ status, node }: Props) {
  const fences = status.fences?.filter((fence) => fence.node === node.name) ?? [];
  const isUp = (link: number) => status.nodes.every(({ links }) => links[link]?.state === "up");
  return (
    <Card title={fences.length ? "Links and fence devices" : "Links"}>
      <ul class="rows">
        {node.links.map((link, index) => (
          <li key={index} class="spread">
            <span>
              Link {index + 1} <span class="address">{link.address}</span>
            </span>
            <State {...lookOf(isUp(index) ? "up" : "down")} />
          </li>
        ))}
        {fences.map((fence) => (
          <li key={fence.name} class="spread">
            <span>
              {fence.name} <span class="muted small">{fence.message}</span>
            </span>
            <State {...lookOf(fence.state)} />
          </li>
        ))}
      </ul>
      {fences.length > 0 && (
        <div class="buttons">
          <CommandButton command="fence history" />
          {node.state === "down" && <CommandButton command={`fence on ${node.name}`} />}
        </div>
      )}
    </Card>
  );
}

function Details({ status, node }: Props) {
  const checks = useReadiness(status)(node);
  const own = useStore(events).filter((event) => event.node === node.name);
  const problems = causesOf(status).filter((each) => each.node === node.name && each.severity !== "info");
  const waiting = standbyGroups(status, node);
  const groups = status.groups.filter((group) => group.owner === node.name);
  return (
    <Boundaries>
      <div class="spread">
        <div>
          <h1>
            <span class="muted">Node</span> {node.name}
          </h1>
          <p>
            <State {...nodeLook(status, node)} />
            <span class="muted">
              {checks?.version && ` · clusterd ${checks.version}`}
              {node.name === status.node && " · serves this console"}
            </span>
          </p>
        </div>
        <div class="buttons">
          <NodeButton node={node} />
          <LogButton node={node.name} label="Log" />
        </div>
      </div>
      {problems.length > 0 && (
        <Card title="Problems">
          <Findings findings={problems} linked />
        </Card>
      )}
      {waiting.length > 0 && <GroupList title="Standby for" groups={waiting} status={status} empty="" />}
      <Takeover node={node} checks={checks} />
      <div class="columns">
        <GroupList
          title={status.role === "seeking" ? "Last known groups" : "Groups"}
          groups={groups}
          status={status}
          empty={`No group is assigned to ${node.name}.`}
        />
        <Connections status={status} node={node} />
      </div>
      <TrialsCard trials={status.groups.flatMap((group) => group.trials ?? []).filter((trial) => trial.node === node.name)} />
      <Card title={`Events recorded by ${node.name}`}>
        <EventList events={own} first={8} />
      </Card>
    </Boundaries>
  );
}

export function NodeScreen({ status, name }: { status: Status; name: string }) {
  const node = status.nodes.find((each) => each.name === name);
  return node ? (
    <Details status={status} node={node} />
  ) : (
    <div class="card">
      <h1>There is no node named {name}</h1>
      <a href={linkTo()}>See both nodes</a>
    </div>
  );
}
