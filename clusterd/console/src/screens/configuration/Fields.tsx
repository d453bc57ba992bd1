// Form fields that are generated from the descriptors of the attributes.
import { useId } from "preact/hooks";
import type { Attribute, Descriptors } from "../../api/console-types";
import { capitalised } from "../../ui/format";
import { Choice } from "../../ui/parts";
import { attributesOf } from "./recipes";
import { Units } from "./Units";
import type { Values } from "./xml";

interface FieldProps {
  attribute: Attribute;
  value: string;
  onChange: (value: string) => void;
}

export function Field({ attribute, value, onChange }: FieldProps) {
  const id = useId();
  const choices = attribute.kind === "yes-no" ? ["yes", "no"] : attribute.kind === "choice" ? attribute.choices : [];
  const common = { id, value, required: attribute.required, "aria-describedby": `${id}-help` };
  return (
    <div class="field">
      <label for={id}>
        {capitalised(attribute.name.replaceAll("-", " "))} {attribute.required && <span class="muted">(required)</span>}
      </label>
      {choices.length ? (
        <select {...common} onChange={(event) => onChange(event.currentTarget.value)}>
          <option value="">
            {attribute.default ? `default (${attribute.default})` : attribute.required ? "Choose…" : "not set"}
          </option>
          {[...new Set([...choices, value])].filter(Boolean).map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : (
        <input
          {...common}
          type="text"
          autocapitalize="none"
          autocomplete="off"
          list={attribute.name === "unit" ? `${id}-units` : undefined}
          spellcheck={false}
          placeholder={attribute.default ?? ""}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
      {attribute.name === "unit" && <Units id={`${id}-units`} value={value} />}
      <span id={`${id}-help`} class="muted small">
        {capitalised(attribute.description)}.
        {choices.length === 0 && attribute.allowed !== "text" && ` Allowed: ${attribute.allowed}.`}
      </span>
    </div>
  );
}

interface FieldsProps {
  attributes: Attribute[];
  /** These optional attributes are shown with the required ones. The other optional attributes are folded away. */
  prominent: string[];
  moreLabel: string;
  values: Values;
  onChange: (values: Values) => void;
}

export function Fields({ attributes, prominent, moreLabel, values, onChange }: FieldsProps) {
  const isProminent = (attribute: Attribute) => attribute.required || prominent.includes(attribute.name);
  const grid = (chosen: Attribute[]) => (
    <div class="fields">
      {chosen.map((attribute) => (
        <Field
          key={attribute.name}
          attribute={attribute}
          value={values[attribute.name] ?? ""}
          onChange={(value) => onChange({ ...values, [attribute.name]: value })}
        />
      ))}
    </div>
  );
  return (
    <>
      {grid(attributes.filter(isProminent))}
      <details>
        <summary>{moreLabel}</summary>
        {grid(attributes.filter((attribute) => !isProminent(attribute)))}
      </details>
    </>
  );
}

type CheckProps = Pick<FieldsProps, "values" | "onChange"> & { descriptors: Descriptors; label: string };

/** The values include the check's `type`, which is empty for no check. */
export function HealthCheckFields({ descriptors, label, values, onChange }: CheckProps) {
  return (
    <>
      <Choice
        label={label}
        value={values.type ?? ""}
        options={[["", "None"], ...descriptors.checks.map(({ name }) => [name, name] as const)]}
        onChange={(type) => onChange({ type })}
      />
      {values.type && (
        <Fields
          attributes={attributesOf(descriptors, "health", values.type)}
          prominent={["address", "port", "user"]}
          moreLabel="More settings of the health check"
          values={values}
          onChange={onChange}
        />
      )}
    </>
  );
}
