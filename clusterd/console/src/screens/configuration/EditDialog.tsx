// The forms that change and remove a resource in the text of the editor.
import { useMemo, useState } from "preact/hooks";
import { post } from "../../api/client";
import type { Descriptors } from "../../api/console-types";
import { useJson, useLoaded, useSubmission } from "../../state/loading";
import { Dialog, DialogButtons } from "../../ui/Dialog";
import { Checkbox, ErrorNotice, Form, Notice, WhenLoaded } from "../../ui/parts";
import { Diff } from "./Diff";
import { refuseNewErrors } from "./draft";
import { Fields, HealthCheckFields } from "./Fields";
import { attributesOf, loadDescriptors } from "./recipes";
import { resourceIn, withChangedResource, type WrittenResource } from "./xml";

interface Props {
  text: string;
  name: string;
  onChanged: (text: string) => void;
  onClose: () => void;
}

function EditForm({
  text,
  name,
  onChanged,
  onClose,
  descriptors,
  written,
}: Props & { descriptors: Descriptors; written: WrittenResource }) {
  const [values, setValues] = useState(written.values);
  const [checks, setChecks] = useState([...written.checks, {}]);
  const { busy, error, submit } = useSubmission();
  const hasManual = useJson("login").data?.manual;
  const save = async () => {
    const changed = withChangedResource(text, name, { ...written, values, checks });
    await refuseNewErrors(text, changed);
    onChanged(changed);
  };
  return (
    <Form onSubmit={() => submit(save)}>
      <p class="muted small">
        Type:{" "}
        {hasManual ? (
          <a href={`manual/reference/types/${encodeURIComponent(written.type)}.html`} target="_blank">
            {written.type}
          </a>
        ) : (
          written.type
        )}
      </p>
      <Fields
        attributes={attributesOf(descriptors, "resource", written.type).filter((attribute) => attribute.name !== "name")}
        prominent={["depends", ...Object.keys(written.values)]}
        moreLabel="More settings"
        values={values}
        onChange={setValues}
      />
      {checks.map((check, index) => (
        <HealthCheckFields
          key={index}
          descriptors={descriptors}
          label={index < written.checks.length ? `Health check ${index + 1}` : "New health check"}
          values={check}
          onChange={(changed) => setChecks(checks.with(index, changed))}
        />
      ))}
      <DialogButtons error={error} label="Review the change" disabled={busy} onCancel={onClose} />
    </Form>
  );
}

export function EditDialog(props: Props) {
  const { text, name, onClose } = props;
  const written = useMemo(() => resourceIn(text, name), [text, name]);
  return (
    <Dialog title={`Edit ${name}`} wide onClose={onClose}>
      <WhenLoaded loaded={useLoaded("types", loadDescriptors)}>
        {(descriptors) =>
          written ? (
            <EditForm key={JSON.stringify(written)} {...props} descriptors={descriptors} written={written} />
          ) : (
            <ErrorNotice error={`The text in the editor has no resource named ${name}.`} />
          )
        }
      </WhenLoaded>
    </Dialog>
  );
}

export function RemoveDialog({ text, name, onChanged, onClose }: Props) {
  const [all, setAll] = useState(true);
  const removal = useLoaded(String(all) + text, () => post("config/remove", { xml: text, name, with_dependents: all }));
  const { busy, error, submit } = useSubmission();
  const remove = async (xml: string) => {
    await refuseNewErrors(text, xml);
    onChanged(xml);
  };
  return (
    <Dialog title={`Remove ${name}`} wide onClose={onClose}>
      <Form onSubmit={() => submit(() => remove(removal.data?.xml ?? text))}>
        <p>When the change is applied, {name} stops and leaves the configuration. No data is deleted.</p>
        <Checkbox label="Also remove the resources that cannot run without it" checked={all} onChange={setAll} />
        <WhenLoaded loaded={removal}>{({ xml }) => <Diff before={text} after={xml} />}</WhenLoaded>
        {removal.data?.notes.map((note) => (
          <Notice key={note} tone="info">
            {note}
          </Notice>
        ))}
        <DialogButtons error={error} label="Review the change" disabled={busy || !removal.data} onCancel={onClose} />
      </Form>
    </Dialog>
  );
}
