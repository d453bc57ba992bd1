// Writes new elements into the configuration's text. The user's comments and layout stay as they are.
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
  return parent?.getChildren("Element").filter((child) => source(text, child.firstChild?.getChild("TagName")) === tag) ?? [];
}

function nameOf(text: string, node: SyntaxNode): string {
  const name = node.firstChild?.getChildren("Attribute").find((each) => source(text, each.getChild("AttributeName")) === "name");
  return source(text, name?.getChild("AttributeValue")).slice(1, -1);
}

function clusterOf(text: string): SyntaxNode | undefined {
  return childrenNamed(text, xmlLanguage.parser.parse(text).topNode, "cluster")[0];
}

/** Returns the names of the resources in each group of the text. */
export function groupsIn(text: string): Map<string, string[]> {
  const resourcesOf = (group: SyntaxNode) => group.getChildren("Element").map((resource) => nameOf(text, resource));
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
