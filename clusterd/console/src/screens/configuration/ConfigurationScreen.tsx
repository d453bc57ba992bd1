// Edits, checks and applies the configuration. This module and the editor are loaded on demand.
import { useEffect, useRef, useState } from "preact/hooks";
import type { Status } from "../../api/cluster-types";
import type { CheckResult, Problem } from "../../api/console-types";
import { useHasRole } from "../../state/cluster";
import { type Loaded, useSubmission } from "../../state/loading";
import { linkTo, route } from "../../state/route";
import { useStore } from "../../state/store";
import { count } from "../../ui/format";
import { Icon } from "../../ui/Icon";
import { ErrorNotice, NeedsAdministrator, Notice, Prose, Tabs, useFirst, WhenLoaded } from "../../ui/parts";
import { State } from "../../ui/State";
import { AddDialog } from "./AddDialog";
import {
  type Configuration,
  download,
  type Draft,
  draft,
  isEdited,
  setText,
  startFrom,
  useActiveConfiguration,
  useCheck,
} from "./draft";
import { EditDialog, RemoveDialog } from "./EditDialog";
import { Editor } from "./Editor";
import { type Change, ReviewDialog } from "./ReviewDialog";
import { Revisions } from "./Revisions";

const MAX_FILE_BYTES = 4 * 1024 * 1024;

async function openFile(file: File): Promise<void> {
  if (file.size > MAX_FILE_BYTES) {
    throw new Error(`${file.name} is larger than 4 MiB, which is the limit for a configuration.`);
  }
  const contents = await file.arrayBuffer();
  try {
    setText(new TextDecoder("utf-8", { fatal: true }).decode(contents).replace(/\r\n?/g, "\n"));
  } catch {
    throw new Error(`${file.name} is not UTF-8 text. Convert the file, or apply it with 'sudo clusterctl apply'.`);
  }
}

function OpenButton({ onChosen }: { onChosen: (file: File) => void }) {
  const input = useRef<HTMLInputElement>(null);
  const choose = (element: HTMLInputElement) => {
    const file = element.files?.[0];
    if (file) {
      onChosen(file);
    }
    element.value = "";
  };
  return (
    <>
      <button type="button" onClick={() => input.current?.click()}>
        Open a file
      </button>
      <input ref={input} type="file" accept=".xml" hidden onChange={(event) => choose(event.currentTarget)} />
    </>
  );
}

function CheckState({ check, edited }: { check: Loaded<CheckResult>; edited: boolean }) {
  if (!check.data) {
    return check.error ? <State tone="unknown" label="Not checked" /> : <State tone="busy" label="Checking…" />;
  }
  const errors = check.data.problems.filter(({ severity }) => severity === "error").length;
  if (!check.data.valid) {
    return <State tone="bad" label={`${count(errors, "error")}: this text cannot be applied`} />;
  }
  return <State tone="good" label={edited ? "Valid, and not applied yet" : "This is the active configuration"} />;
}

function Problems({ problems, onShow }: { problems: Problem[]; onShow: (problem: Problem) => void }) {
  const errorsFirst = problems.toSorted((a, b) => Number(b.severity === "error") - Number(a.severity === "error"));
  const [shown, more] = useFirst(errorsFirst, 5, 50);
  return (
    <div>
      <ul class="rows" aria-label="Problems">
        {shown.map((problem, index) => (
          <li key={index} class="problem">
            <button type="button" onClick={() => onShow({ ...problem })}>
              <State
                tone={problem.severity === "error" ? "bad" : "warning"}
                label={problem.line > 0 ? `${problem.severity} in line ${problem.line}` : problem.severity}
              />
            </button>
            <p>
              <Prose text={problem.message} />
            </p>
          </li>
        ))}
      </ul>
      {more}
    </div>
  );
}

function Overtaken({ edit, active }: { edit: Draft; active: Configuration }) {
  return (
    <Notice tone="warning" role="status">
      <p>
        Revision {active.revision} became active while you were editing revision {edit.base.revision}. Applying your text would undo
        that change. Discard your changes, or continue and check the differences in the review.
      </p>
      <button type="button" onClick={() => draft.set({ base: active, text: edit.text })}>
        Continue with my text
      </button>
    </Notice>
  );
}

/** The form that the route names. `onReview` is called when the form's text has passed the check. */
function ResourceForm({ text, reviewable, onReview }: { text: string; reviewable: boolean; onReview: () => void }) {
  const [, verb, name = ""] = useStore(route);
  const [awaited, setAwaited] = useState<string | null>(null);
  useEffect(() => {
    if (reviewable && awaited === text) {
      setAwaited(null);
      onReview();
    }
  }, [awaited, text, reviewable, onReview]);
  const onClose = () => {
    history.replaceState(null, "", linkTo("configuration"));
    route.set(["configuration"]);
  };
  const onChanged = (changed: string) => {
    onClose();
    setText(changed);
    setAwaited(changed);
  };
  const props = { text, name, onChanged, onClose };
  return verb === "edit" ? <EditDialog {...props} /> : verb === "remove" ? <RemoveDialog {...props} /> : null;
}

function Workbench({ edit, active }: { edit: Draft; active: Configuration }) {
  const check = useCheck(edit.text, active.revision);
  const [adding, setAdding] = useState(false);
  const [change, setChange] = useState<Change | null>(null);
  const [shown, setShown] = useState<Problem | null>(null);
  const opening = useSubmission();
  const edited = isEdited(edit);
  const overtaken = edited && edit.base.revision !== active.revision;
  const reviewable = edited && !overtaken && check.data?.valid === true;
  const review = () => setChange({ edit, plan: check.data?.plan ?? null });
  return (
    <div class="card">
      <div class="spread">
        <div class="buttons">
          <button type="button" onClick={() => setAdding(true)}>
            <Icon name="add" /> Add a resource
          </button>
          <OpenButton onChosen={(file) => opening.submit(() => openFile(file))} />
          <button type="button" onClick={() => download("cluster.xml", edit.text)}>
            Download
          </button>
          <button type="button" disabled={!edited} onClick={() => startFrom(active)}>
            Discard changes
          </button>
        </div>
        <div class="buttons">
          <span role="status">
            <CheckState check={check} edited={edited} />
          </span>
          <button type="button" class="primary" disabled={!reviewable} onClick={review}>
            Review changes
          </button>
        </div>
      </div>
      {overtaken && !change && <Overtaken edit={edit} active={active} />}
      <ErrorNotice error={opening.error || check.error} />
      <Editor text={edit.text} problems={check.data?.problems} shown={shown} onChange={setText} />
      {check.data?.redacted && <Notice tone="info">REDACTED stands for a secret, which stays unless you change that value.</Notice>}
      {check.data && check.data.problems.length > 0 && <Problems problems={check.data.problems} onShow={setShown} />}
      {adding && <AddDialog text={edit.text} onClose={() => setAdding(false)} />}
      <ResourceForm text={edit.text} reviewable={reviewable} onReview={review} />
      {change && <ReviewDialog change={change} onClose={() => setChange(null)} />}
    </div>
  );
}

export function ConfigurationScreen({ status, path: [tab, item] }: { status: Status; path: string[] }) {
  const edit = useStore(draft);
  const active = useActiveConfiguration(status.revision, isEdited(edit));
  const tabs = [
    { name: "Editor", href: linkTo("configuration"), current: tab !== "revisions" },
    { name: "Revisions", href: linkTo("configuration", "revisions"), current: tab === "revisions" },
  ];
  return (
    <>
      <div class="spread">
        <h1>
          Configuration <span class="tag">revision {status.revision}</span>
        </h1>
        <Tabs label="Configuration" tabs={tabs} />
      </div>
      {!useHasRole("apply") && tab !== "revisions" && <NeedsAdministrator job="apply what you draft here" />}
      {tab === "revisions" ? (
        <Revisions active={status.revision} chosen={item} />
      ) : (
        <WhenLoaded loaded={active}>{(data) => edit && <Workbench edit={edit} active={data} />}</WhenLoaded>
      )}
    </>
  );
}
