// The files that are kept equal: their differences, and the versions that each node keeps.
import { useState } from "preact/hooks";
import { askNode } from "../../api/client";
import type { Status } from "../../api/cluster-types";
import type { FileSet } from "../../api/duty-types";
import { useEventMark, useHasRole, useSession } from "../../state/cluster";
import { useLoaded } from "../../state/loading";
import { linkTo } from "../../state/route";
import { openDialog } from "../../ui/Dialog";
import { Card, ErrorNotice, NeedsAdministrator, Time, useFirst, WhenLoaded } from "../../ui/parts";
import { Findings } from "../Findings";
import { ChangeDialog, ReportView } from "./ChangeDialog";
import { fileProblems, useFileSets } from "./sets";

export function FilesCard({ sets }: { sets: FileSet[] }) {
  const [shown, more] = useFirst(sets, 20);
  return sets.length === 0 ? null : (
    <Card title="Copied files">
      <ul class="rows">
        {shown.map((set) => (
          <li key={set.name} class="spread">
            <a class="strong" href={linkTo("files", set.name)}>
              {set.path}
            </a>
            <span class="muted small">{set.group ? set.name : "a secret file"}</span>
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}

function Differences({ status, name }: { status: Status; name: string }) {
  const [round, setRound] = useState(0);
  // Each comparison may ask for the password, so it is then not repeated by itself.
  const isManual = useSession()?.method === "password";
  const mark = useEventMark();
  const reloading = isManual ? { when: round } : { when: `${round} ${mark}`, everyMs: 15_000 };
  const loaded = useLoaded(name, () => askNode("files/diff", { name }), reloading);
  const compareAgain = () => setRound((last) => last + 1);
  const buttons = status.nodes.map(({ name: from }) => {
    const title = `Keep the files of ${from}`;
    return (
      <button
        key={from}
        type="button"
        onClick={() => openDialog.set(<ChangeDialog title={title} verb="push" order={{ name, from }} onChanged={compareAgain} />)}
      >
        {title}
      </button>
    );
  });
  return (
    <Card
      title="Comparison"
      tools={
        <div class="buttons">
          {loaded.data?.state === "different" && buttons}
          {isManual && (
            <button type="button" onClick={compareAgain}>
              Compare again
            </button>
          )}
        </div>
      }
    >
      {loaded.error ? (
        <ErrorNotice error={loaded.error} />
      ) : (
        <WhenLoaded loaded={loaded}>{(report) => <ReportView report={report} />}</WhenLoaded>
      )}
    </Card>
  );
}

function Versions({ name, node }: { name: string; node: string }) {
  const loaded = useLoaded(name, () => askNode("files/log", { name }, node), { when: useEventMark(), everyMs: 15_000 });
  const [shown, more] = useFirst(loaded.data?.versions.toReversed() ?? [], 8, 50);
  const isRoot = useHasRole("apply");
  const restore = (label: string, version?: number) =>
    isRoot && (
      <button
        type="button"
        onClick={() =>
          openDialog.set(<ChangeDialog title={`${label} on ${node}`} verb="revert" order={{ name, version }} node={node} />)
        }
      >
        {label}
      </button>
    );
  return (
    <Card title={`Versions on ${node}`} tools={restore("Undo uncopied changes")}>
      <WhenLoaded loaded={loaded}>{({ message }) => message && <p class="muted">{message}</p>}</WhenLoaded>
      <ul class="rows">
        {shown.map(({ version, time, origin, changed }, index) => (
          <li key={version} class="spread unwrapped">
            <div>
              <p>
                <strong>Version {version}</strong>{" "}
                <span class="muted small">
                  <Time value={time} /> · {origin}
                </span>
              </p>
              <p class="address">{changed}</p>
            </div>
            {index > 0 && restore(`Restore version ${version}`, version)}
          </li>
        ))}
      </ul>
      {more}
    </Card>
  );
}

export function FilesScreen({ status, name }: { status: Status; name: string }) {
  const loaded = useFileSets(status);
  const sets = loaded.data?.filter((set) => !name || [set.name, set.path, set.group].includes(name)) ?? [];
  const only = sets.length === 1 ? sets[0] : undefined;
  const problems = fileProblems(status, sets);
  const isRoot = useHasRole("apply");
  return (
    <>
      <div class="spread">
        <h1>
          <span class="muted">Files</span> {only?.path}
        </h1>
        {only?.group && <a href={linkTo("group", only.group)}>Open {only.group}</a>}
      </div>
      <WhenLoaded loaded={loaded}>
        {() => sets.length === 0 && <p class="card muted">The configuration has no such files.</p>}
      </WhenLoaded>
      {problems.length > 0 && (
        <Card title="Problems">
          <Findings findings={problems} />
        </Card>
      )}
      {only ? (
        <>
          {isRoot ? <Differences status={status} name={only.name} /> : <NeedsAdministrator job="compare, copy and restore files" />}
          <div class="columns">
            {status.nodes.map((node) => (
              <Versions key={node.name} name={only.name} node={node.name} />
            ))}
          </div>
        </>
      ) : (
        <FilesCard sets={sets} />
      )}
    </>
  );
}
