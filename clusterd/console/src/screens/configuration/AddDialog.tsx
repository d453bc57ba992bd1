// The form that adds a resource to the text in the editor.
import { useMemo, useState } from "preact/hooks";
import type { Descriptors } from "../../api/console-types";
import { useLoaded, useSubmission } from "../../state/loading";
import { linkTo } from "../../state/route";
import { Dialog, DialogButtons } from "../../ui/Dialog";
import { capitalised } from "../../ui/format";
import { Checkbox, Choice, Form, Notice, WhenLoaded } from "../../ui/parts";
import { refuseNewErrors, setText } from "./draft";
import { Field, Fields, HealthCheckFields } from "./Fields";
import { attributesOf, linesOf, loadDescriptors, type NewResource, typeChoices } from "./recipes";
import { groupsIn, withResource } from "./xml";

const MAX_DEPENDENCY_BOXES = 12;

interface PartProps {
  descriptors: Descriptors;
  resource: NewResource;
  onChange: (resource: NewResource) => void;
}

function KindChooser({ descriptors, resource, onChange }: PartProps) {
  const { name = "", depends = "" } = resource.values;
  const type = descriptors.resources.find((each) => each.name === resource.type);
  return (
    <>
      <Notice tone="info">
        <p>
          This form only writes lines of the configuration. For a service, a share or a database with its data, use{" "}
          <a href={linkTo("add")}>the wizard</a>.
        </p>
      </Notice>
      <Choice
        label="Kind"
        value={resource.type}
        options={typeChoices(descriptors)}
        help={`${capitalised(type?.description ?? "")}.${type?.takes_parameters ? " Add its parameters in the editor afterwards." : ""}`}
        onChange={(chosen) => onChange({ type: chosen, values: { name, depends }, check: "", checkValues: {} })}
      />
    </>
  );
}

/** A shortcut for the usual form of the attribute 'depends', a list of names. */
function Dependencies({ siblings, resource, onChange }: Omit<PartProps, "descriptors"> & { siblings: string[] }) {
  const chosen = (resource.values.depends ?? "").split(/\s+/).filter(Boolean);
  const toggle = (name: string, on: boolean) => {
    const depends = (on ? [...chosen, name] : chosen.filter((other) => other !== name)).join(" ");
    onChange({ ...resource, values: { ...resource.values, depends } });
  };
  return siblings.length > 0 && siblings.length <= MAX_DEPENDENCY_BOXES ? (
    <fieldset class="buttons">
      <legend>Starts after</legend>
      {siblings.map((name) => (
        <Checkbox key={name} label={name} checked={chosen.includes(name)} onChange={(on) => toggle(name, on)} />
      ))}
    </fieldset>
  ) : null;
}

function AddForm({ descriptors, text, onClose }: { descriptors: Descriptors; text: string; onClose: () => void }) {
  const groups = useMemo(() => groupsIn(text), [text]);
  const [resource, setResource] = useState<NewResource>({ type: "process", values: {}, check: "", checkValues: {} });
  const [group, setGroup] = useState([...groups.keys()][0] ?? "");
  const [newGroup, setNewGroup] = useState("");
  const { busy, error, submit } = useSubmission();
  const groupName = descriptors.elements.find(({ name }) => name === "group")?.attributes.find(({ name }) => name === "name");
  const part = { descriptors, resource, onChange: setResource };
  const add = async () => {
    const changed = withResource(text, group || newGroup.trim(), linesOf(descriptors, resource));
    await refuseNewErrors(text, changed);
    setText(changed);
    onClose();
  };
  const chooseGroup = (name: string) => {
    setGroup(name);
    setResource({ ...resource, values: { ...resource.values, depends: "" } });
  };
  return (
    <Form onSubmit={() => submit(add)}>
      <KindChooser {...part} />
      <div class="fields">
        <Choice
          label="Group"
          value={group}
          options={[...[...groups.keys()].map((name) => [name, name] as const), ["", "A new group…"]]}
          onChange={chooseGroup}
        />
        {!group && groupName && <Field attribute={{ ...groupName, name: "New group" }} value={newGroup} onChange={setNewGroup} />}
      </div>
      <Dependencies siblings={groups.get(group) ?? []} {...part} />
      <Fields
        attributes={attributesOf(descriptors, "resource", resource.type)}
        prominent={["interface", "ready", "replication"]}
        moreLabel="More settings"
        values={resource.values}
        onChange={(values) => setResource({ ...resource, values })}
      />
      <HealthCheckFields
        descriptors={descriptors}
        label="Health check"
        values={{ type: resource.check, ...resource.checkValues }}
        onChange={({ type: check = "", ...checkValues }) => setResource({ ...resource, check, checkValues })}
      />
      <DialogButtons error={error} label="Add to the editor" disabled={busy} onCancel={onClose} />
    </Form>
  );
}

export function AddDialog({ text, onClose }: { text: string; onClose: () => void }) {
  return (
    <Dialog title="Add a resource" wide onClose={onClose}>
      <WhenLoaded loaded={useLoaded("types", loadDescriptors)}>
        {(descriptors) => <AddForm descriptors={descriptors} text={text} onClose={onClose} />}
      </WhenLoaded>
    </Dialog>
  );
}
