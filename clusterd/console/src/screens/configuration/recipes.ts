// The things that the form can add. A recipe only chooses types and first values; the fields come from the descriptors.
import type { Attribute, Descriptors } from "../../api/console-types";
import { loadOnce } from "../../state/loading";
import { element, type Values } from "./xml";

export const loadDescriptors = loadOnce<Descriptors>("types");

export interface NewResource {
  type: string;
  values: Values;
  /** The type of the health check, or "" for none. */
  check: string;
  checkValues: Values;
}

export interface Recipe extends NewResource {
  label: string;
}

export const KINDS = ["Service", "Address", "Share", "Database", "Other"] as const;
export type Kind = (typeof KINDS)[number];

const DATABASE_NAMES: Record<string, string> = { postgres: "PostgreSQL", mariadb: "MariaDB", redis: "Redis" };

function recipe(label: string, type: string, values: Values = {}, check = "", checkValues: Values = {}): Recipe {
  return { label, type, values, check, checkValues };
}

export function recipesOf(kind: Kind, { resources }: Descriptors): Recipe[] {
  const local = { address: "127.0.0.1" };
  switch (kind) {
    case "Service":
      return [
        recipe("A systemd unit", "service"),
        recipe("A foreground process", "process"),
        recipe("Start and stop commands", "script"),
      ];
    case "Address":
      return [recipe("A virtual IP address", "ip-address"), recipe("A DNS name", "network-name")];
    case "Share":
      return [
        recipe("An SMB share", "file-share", { protocol: "smb" }),
        recipe("An NFS export", "file-share", { protocol: "nfs" }),
      ];
    case "Database":
      return [
        ...resources
          .filter(({ name }) => name in DATABASE_NAMES)
          .map(({ name }) => recipe(`${DATABASE_NAMES[name] ?? name}, replicated between the nodes`, name)),
        recipe("PostgreSQL on shared storage", "service", {}, "postgres", local),
        recipe("MariaDB on shared storage", "service", { unit: "mariadb.service" }, "mariadb", local),
        recipe("Redis on shared storage", "service", { unit: "redis-server.service" }, "redis", local),
      ];
    case "Other":
      return resources.map(({ name }) => recipe(name, name));
  }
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
