// A form that changes the active configuration, followed by the review. The text in the editor is not involved.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { post } from "../../api/client";
import { useSubmission } from "../../state/loading";
import { closeDialog, Dialog, DialogButtons } from "../../ui/Dialog";
import { Form } from "../../ui/parts";
import type { Configuration } from "./draft";
import { type Change, ReviewDialog } from "./ReviewDialog";
import type { Values } from "./xml";

export interface FormResult {
  text: string;
  summary: string[];
}

interface Props {
  title: string;
  base: Configuration;
  /** The fields' labels by attribute. They replace the XML names in an error. */
  labels?: Values;
  result: () => FormResult | Promise<FormResult>;
  children: ComponentChildren;
}

async function checkedChange(base: Configuration, { text, summary }: FormResult, labels: Values): Promise<Change> {
  if (text === base.xml) {
    throw new Error("Nothing was changed.");
  }
  const { valid, problems, plan } = await post("config/check", { xml: text });
  if (!valid) {
    const inLabels = (message: string) =>
      message
        .replace(/^<[^>]*>: /, "")
        .replace(/(?:(?:the )?attribute )?'([a-z-]+)'/g, (whole, name: string) => labels[name] ?? whole);
    throw new Error(problems.flatMap(({ severity, message }) => (severity === "error" ? inLabels(message) : [])).join("\n"));
  }
  return { edit: { base, text }, plan, summary };
}

export function FormDialog({ title, base, labels = {}, result, children }: Props) {
  const [change, setChange] = useState<Change | null>(null);
  const { busy, error, submit } = useSubmission();
  return change ? (
    <ReviewDialog change={change} onClose={closeDialog} />
  ) : (
    <Dialog title={title} wide onClose={closeDialog}>
      <Form onSubmit={() => submit(async () => setChange(await checkedChange(base, await result(), labels)))}>
        {children}
        <DialogButtons error={error} label="Review the change" disabled={busy} onCancel={closeDialog} />
      </Form>
    </Dialog>
  );
}
