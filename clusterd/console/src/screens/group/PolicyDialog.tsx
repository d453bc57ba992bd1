// The form for a group's policy: where it runs, and how it responds to failures.
import { useMemo, useState } from "preact/hooks";
import type { Status } from "../../api/cluster-types";
import type { Attribute } from "../../api/console-types";
import { useLoaded } from "../../state/loading";
import { Choice, ErrorNotice, TextField, WhenLoaded } from "../../ui/parts";
import { type Configuration, loadConfiguration } from "../configuration/draft";
import { FormDialog } from "../configuration/FormDialog";
import { loadDescriptors } from "../configuration/recipes";
import { elementsIn, type Values, withElement } from "../configuration/xml";

const LABELS: Values = {
  preferred: "Preferred node",
  failback: "Return to the preferred node",
  "failover-limit": "Most failovers",
  "failover-period": "Period of that limit",
  priority: "Priority",
  with: "Stay with the group",
  apart: "Avoid the group",
  after: "Start after the group",
};
const FAILBACKS = [
  ["", "Never"],
  ["immediate", "As soon as it is back"],
  ["window", "Only at certain hours"],
] as const;

interface FormProps {
  status: Status;
  base: Configuration;
  index: number;
  written: Values;
  attributes: Attribute[];
}

function PolicyForm({ status, base, index, written, attributes }: FormProps) {
  const [values, setValues] = useState(written);
  const [hasWindow, setHasWindow] = useState(/\d/.test(written.failback ?? ""));
  const defaultOf = (name: string) => attributes.find((each) => each.name === name)?.default ?? "";
  const set = (name: string) => (value: string) => setValues({ ...values, [name]: value });
  const field = (name: string) => ({ label: LABELS[name] ?? name, value: values[name] ?? "", onChange: set(name) });
  const text = (name: string, help: string) => <TextField {...field(name)} placeholder={defaultOf(name)} help={help} />;
  const names = (all: { name: string }[]) => [["", "None"] as const, ...all.map(({ name }) => [name, name] as const)];
  const others = names(status.groups.filter(({ name }) => name !== written.name));
  const chooseFailback = (choice: string) => {
    setHasWindow(choice === "window");
    set("failback")(choice === "window" ? "22:00-04:00" : choice);
  };
  const inWords = (name: string, value = "") => value.trim() || defaultOf(name) || "none";
  const changed = Object.entries(LABELS).filter(([name]) => (values[name] ?? "") !== (written[name] ?? ""));
  const owner = status.groups.find(({ name }) => name === written.name)?.owner;
  const returns = values.preferred && values.preferred !== owner && !["", "never"].includes(values.failback ?? "");
  const mayMove = returns || changed.some(([name]) => values[name] && (name === "with" || name === "apart"));
  const result = () => ({
    text: withElement(base.xml, "group", index, values),
    summary: [
      ...changed.map(([name, label]) => `${label}: ${inWords(name, values[name])} instead of ${inWords(name, written[name])}.`),
      ...(mayMove
        ? ["The change itself stops nothing, but the new policy can then move a group, which interrupts its clients."]
        : []),
    ],
  });
  return (
    <FormDialog title={`Policy of ${written.name}`} base={base} labels={LABELS} result={result}>
      <div class="fields">
        <Choice {...field("preferred")} options={names(status.nodes)} help="The group starts there if it can." />
        <Choice
          {...field("failback")}
          value={hasWindow ? "window" : values.failback === "immediate" ? "immediate" : ""}
          options={[...FAILBACKS]}
          help="Each return interrupts the clients once more."
          onChange={chooseFailback}
        />
        {hasWindow && <TextField {...field("failback")} label="Hours" required help="In the nodes' local time." />}
        {text(
          "failover-limit",
          "How often a failed resource may move the group. If it is empty, further failovers are only delayed.",
        )}
        {text("failover-period", "For example 30min or 6h.")}
        {text("priority", "Groups with a higher number start first.")}
        <Choice {...field("with")} options={others} help="The two groups move together." />
        <Choice {...field("apart")} options={others} help="They share a node only while the other node is missing." />
        <Choice {...field("after")} options={others} help="That group must be online first, on either node." />
      </div>
    </FormDialog>
  );
}

function Policy({ name, ...props }: Omit<FormProps, "index" | "written"> & { name: string }) {
  const groups = useMemo(() => elementsIn(props.base.xml, "group"), [props.base]);
  const index = groups.findIndex((group) => group.name === name);
  const written = groups[index];
  return written ? <PolicyForm {...props} index={index} written={written} /> : <ErrorNotice error={`There is no group ${name}.`} />;
}

export function PolicyDialog({ status, name }: { status: Status; name: string }) {
  const loaded = useLoaded(name, () => Promise.all([loadConfiguration(status.revision), loadDescriptors()]));
  return (
    <WhenLoaded loaded={loaded}>
      {([base, { elements }]) => (
        <Policy
          status={status}
          name={name}
          base={base}
          attributes={elements.find((each) => each.name === "group")?.attributes ?? []}
        />
      )}
    </WhenLoaded>
  );
}
