// The things that the editor's form can add. The fields come from the descriptors.
import type { Attribute, Descriptors } from "../../api/console-types";
import { loadOnce } from "../../state/loading";
import { element, type Values } from "./xml";

export const loadDescriptors = loadOnce("types");

export interface NewResource {
  type: string;
  values: Values;
  /** The type of the health check, or "" for none. */
  check: string;
  checkValues: Values;
}

const USUAL_TYPES: Values = {
  process: "A foreground process",
  script: "Start and stop commands",
  "ip-address": "A virtual IP address",
  "network-name": "A DNS name",
};

/** Returns each resource type with its label. The types that no wizard adds come first. */
export function typeChoices({ resources }: Descriptors): (readonly [string, string])[] {
  const others = resources.filter(({ name }) => !(name in USUAL_TYPES)).map(({ name }) => [name, name] as const);
  return [...Object.entries(USUAL_TYPES), ...others];
}

/** Returns the attributes of a resource type or a check type, together with the attributes that all such types have. */
export function attributesOf(descriptors: Descriptors, family: "resource" | "health", type: string): Attribute[] {
  const types = family === "resource" ? descriptors.resources : descriptors.checks;
  const own = types.find(({ name }) => name === type)?.attributes ?? [];
  const common = (descriptors.elements.find(({ name }) => name === family)?.attributes ?? []).filter(
    ({ name }) => name !== "type" && !own.some((attribute) => attribute.name === name),
  );
  return [...common.filter(({ required }) => required), ...own, ...common.filter(({ required }) => !required)];
}

export function linesOf(descriptors: Descriptors, resource: NewResource): string[] {
  const inOrder = (attributes: Attribute[], values: Values) =>
    Object.fromEntries(attributes.map(({ name }) => [name, values[name] ?? ""]));
  const checkValues = inOrder(attributesOf(descriptors, "health", resource.check), resource.checkValues);
  const check = resource.check ? element("health", { type: resource.check, ...checkValues }) : [];
  return element(resource.type, inOrder(attributesOf(descriptors, "resource", resource.type), resource.values), check);
}
