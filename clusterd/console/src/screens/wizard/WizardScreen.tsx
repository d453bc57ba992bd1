// The wizard's first step: what is to be made highly available.
import type { Status } from "../../api/cluster-types";
import { operations, useHasRole, useSession } from "../../state/cluster";
import { linkTo, webAddress } from "../../state/route";
import { useStore } from "../../state/store";
import { Card, NeedsAdministrator, Tabs } from "../../ui/parts";
import { DirectoryForm, ServiceForm, ShareForm } from "./forms";

const KINDS = [
  {
    key: "service",
    target: "protect",
    name: "Service",
    title: "Protect a service",
    purpose: "clusterd finds the service's packages, data, files and jobs, and prepares the other node to take them over.",
  },
  {
    key: "share",
    target: "add share",
    name: "Share",
    title: "Add a file share",
    purpose: "The share moves with its files, its permissions and the server's accounts.",
  },
  {
    key: "database",
    target: "protect",
    name: "Database",
    title: "Add a database",
    purpose: "The server keeps its data and becomes the primary. The other node gets a replica.",
  },
  {
    key: "directory",
    target: "add data",
    name: "Directory",
    title: "Let a directory follow a group",
    purpose: "The directory keeps its path and its contents, and is wherever the group runs.",
  },
] as const;

function OtherNode() {
  const session = useSession();
  const url = webAddress(session?.peer_url);
  return (
    <p class="muted small">
      For something that runs on {session?.peer}, use {url ? <a href={url + linkTo("add")}>its console</a> : "that node's console"}.
      Other kinds of resources are under <a href={linkTo("configuration")}>Configuration</a>.
    </p>
  );
}

/** The path is a kind with an optional group, or "again" with the ID of a procedure that is to be repeated. */
export function WizardScreen({ status, path: [key, name] }: { status: Status; path: string[] }) {
  const again = useStore(operations).find(({ id }) => key === "again" && id === name);
  const kind = KINDS.find((each) => (again ? each.target === again.target : each.key === key)) ?? KINDS[0];
  const form = { key: again?.id ?? kind.key, status, again };
  const tabs = KINDS.map((each) => ({ name: each.name, href: linkTo("add", each.key), current: each === kind }));
  return (
    <>
      <div class="spread">
        <h1>Add to the pair</h1>
        <Tabs label="What to add" tabs={tabs} />
      </div>
      {!useHasRole("apply") && <NeedsAdministrator job="add something" />}
      <Card title={kind.title}>
        <p>{kind.purpose}</p>
        {kind.key === "share" ? (
          <ShareForm {...form} />
        ) : kind.key === "directory" ? (
          <DirectoryForm {...form} group={again ? undefined : name} />
        ) : (
          <ServiceForm {...form} onlyDatabases={kind.key === "database"} />
        )}
      </Card>
      <OtherNode />
    </>
  );
}
