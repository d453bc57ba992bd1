// Adds and changes elements in the configuration's text. The user's comments and layout stay as they are.
import { xmlLanguage } from "@codemirror/lang-xml";

type SyntaxNode = ReturnType<typeof xmlLanguage.parser.parse>["topNode"];
export type Values = Record<string, string>;

function escaped(value: string): string {
  return value.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");
}

/** Returns the lines of an element. Attributes without a value are left out. */
export function element(tag: string, values: Values, children: string[] = []): string[] {
  const attributes = Object.entries(values)
    .filter(([, value]) => value.trim() !== "")
    .map(([name, value]) => ` ${name}="${escaped(value.trim())}"`)
    .join("");
  return children.length
    ? [`<${tag}${attributes}>`, ...children.map((line) => `  ${line}`), `</${tag}>`]
    : [`<${tag}${attributes}/>`];
}

function source(text: string, node: SyntaxNode | null | undefined): string {
  return node ? text.slice(node.from, node.to) : "";
}

function childrenNamed(text: string, parent: SyntaxNode | undefined, tag: string): SyntaxNode[] {
  return parent?.getChildren("Element").filter((child) => tagOf(text, child) === tag) ?? [];
}

function nameOf(text: string, node: SyntaxNode): string {
  const name = node.firstChild?.getChildren("Attribute").find((each) => source(text, each.getChild("AttributeName")) === "name");
  return source(text, name?.getChild("AttributeValue")).slice(1, -1);
}

function clusterOf(text: string): SyntaxNode | undefined {
  return childrenNamed(text, xmlLanguage.parser.parse(text).topNode, "cluster")[0];
}

function tagOf(text: string, node: SyntaxNode): string {
  return source(text, node.firstChild?.getChild("TagName"));
}

function resourceNodes(text: string, group: SyntaxNode): SyntaxNode[] {
  return group
    .getChildren("Element")
    .filter((child) => !["health", "hook", "files"].includes(tagOf(text, child)) && nameOf(text, child));
}

/** Returns the names of the resources in each group of the text. */
export function groupsIn(text: string): Map<string, string[]> {
  const resourcesOf = (group: SyntaxNode) => resourceNodes(text, group).map((resource) => nameOf(text, resource));
  return new Map(childrenNamed(text, clusterOf(text), "group").map((group) => [nameOf(text, group), resourcesOf(group)]));
}

function appendTo(text: string, parent: SyntaxNode, lines: string[]): string {
  const indent = /^[ \t]*/.exec(text.slice(text.lastIndexOf("\n", parent.from) + 1, parent.from))?.[0] ?? "";
  const added = `${lines.map((line) => `\n${indent}  ${line}`).join("")}\n${indent}`;
  const end = parent.getChild("CloseTag");
  if (end) {
    return text.slice(0, end.from).trimEnd() + added + text.slice(end.from);
  }
  const tag = parent.getChild("SelfClosingTag");
  if (!tag) {
    throw new Error("An element has no end tag. Correct the errors in the editor first.");
  }
  return `${text.slice(0, tag.to - 2)}>${added}</${source(text, tag.getChild("TagName"))}>${text.slice(tag.to)}`;
}

/** Returns the text with the lines at the end of the group. A group that does not exist is created. */
export function withResource(text: string, groupName: string, lines: string[]): string {
  const cluster = clusterOf(text);
  if (!cluster) {
    throw new Error("The text has no <cluster> element. Correct the errors in the editor first.");
  }
  const group = childrenNamed(text, cluster, "group").find((each) => nameOf(text, each) === groupName);
  return group ? appendTo(text, group, lines) : appendTo(text, cluster, element("group", { name: groupName }, lines));
}

const ENTITIES: Values = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

function valuesOf(text: string, node: SyntaxNode): Values {
  const character = (whole: string, name: string) => {
    const code = Number(name.replace("#", "0"));
    return code <= 0x10ffff ? String.fromCodePoint(code) : (ENTITIES[name] ?? whole);
  };
  const entry = (attribute: SyntaxNode): [string, string] => [
    source(text, attribute.getChild("AttributeName")),
    source(text, attribute.getChild("AttributeValue"))
      .slice(1, -1)
      .replace(/\s*\n\s*/g, " ")
      .replace(/&(#?\w+);/g, character),
  ];
  return Object.fromEntries(node.firstChild?.getChildren("Attribute").map(entry) ?? []);
}

function resourceNode(text: string, name: string): SyntaxNode | undefined {
  return childrenNamed(text, clusterOf(text), "group")
    .flatMap((group) => resourceNodes(text, group))
    .find((each) => nameOf(text, each) === name);
}

export interface WrittenResource {
  type: string;
  values: Values;
  /** The attributes of each health check. A check without a `type` is removed. */
  checks: Values[];
}

export function resourceIn(text: string, name: string): WrittenResource | undefined {
  const node = resourceNode(text, name);
  return (
    node && {
      type: tagOf(text, node),
      values: valuesOf(text, node),
      checks: childrenNamed(text, node, "health").map((check) => valuesOf(text, check)),
    }
  );
}

/** Rewrites only the attributes that differ. The text before the element stays as it is. */
function withValues(text: string, node: SyntaxNode, values: Values): string {
  const old = valuesOf(text, node);
  const attributes = node.firstChild?.getChildren("Attribute") ?? [];
  const written = (name: string) => (values[name]?.trim() ? `${name}="${escaped(values[name].trim())}"` : "");
  const added = Object.keys(values).filter((name) => !(name in old) && written(name));
  const end = (attributes.at(-1) ?? node.firstChild?.getChild("TagName") ?? node).to;
  let result = text.slice(0, end) + added.map((name) => ` ${written(name)}`).join("") + text.slice(end);
  for (const attribute of attributes.toReversed()) {
    const name = source(text, attribute.getChild("AttributeName"));
    if (values[name] !== old[name]) {
      const before = result.slice(0, attribute.from);
      result = (written(name) ? before + written(name) : before.trimEnd()) + result.slice(attribute.to);
    }
  }
  return result;
}

/** Returns the attributes of each child of <cluster> with this tag. */
export function elementsIn(text: string, tag: "group" | "alert"): Values[] {
  return childrenNamed(text, clusterOf(text), tag).map((node) => valuesOf(text, node));
}

/** Changes one of those children. Without values it is removed, and with an index after the last one it is added. */
export function withElement(text: string, tag: "group" | "alert", index: number, values: Values | null): string {
  const cluster = clusterOf(text);
  const node = childrenNamed(text, cluster, tag)[index];
  if (node) {
    return values ? withValues(text, node, values) : text.slice(0, node.from).trimEnd() + text.slice(node.to);
  }
  return cluster && values ? appendTo(text, cluster, element(tag, values)) : text;
}

/** The changes are made from the end to the start, so that the positions of the remaining ones stay valid. */
export function withChangedResource(text: string, name: string, { values, checks }: WrittenResource): string {
  const node = resourceNode(text, name);
  if (!node) {
    throw new Error(`The text has no resource named ${name}.`);
  }
  const existing = childrenNamed(text, node, "health");
  const added = checks.slice(existing.length).flatMap((check) => (check.type ? element("health", check) : []));
  let result = added.length ? appendTo(text, node, added) : text;
  for (const [index, check] of [...existing.entries()].reverse()) {
    const wanted = checks[index];
    result = wanted?.type ? withValues(result, check, wanted) : result.slice(0, check.from).trimEnd() + result.slice(check.to);
  }
  return withValues(result, node, values);
}
