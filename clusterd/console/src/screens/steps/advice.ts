// Turns the commands of a problem's advice into steps.
import type { Finding, NextStep, Status } from "../../api/cluster-types";
import type { Action, OfferedCommand } from "../../api/console-types";
import { linkTo } from "../../state/route";
import type { ProcedureCall } from "../wizard/ProcedureButton";

export type Advice = Pick<Finding, "steps" | "node" | "group" | "resource">;
export type Step = { action: Action } | { link: string; label: string } | { procedure: ProcedureCall } | { command: string };

const PROGRAM = "clusterctl ";

/** A command's refusal is only text. Its commands are quoted, or end their sentence. */
export function stepsInRefusal(text: string): NextStep[] {
  return [...text.matchAll(/\bclusterctl [^'`]+?(?=['`)]|[.,;](?:\s|$)|$)/g)]
    .filter(([command]) => !/ [A-Z]{4,}(?= |$)/.test(command))
    .map(([command]) => ({ command, node: null, first: "choice" }));
}

/** No button can make sure that the other node is off. */
function commandsIn({ steps = [] }: Advice): string[] {
  return steps
    .filter(({ command, first }) => command.startsWith(PROGRAM) && first !== "peer-off")
    .map(({ command }) => command.slice(PROGRAM.length));
}

/** Returns the words that the pattern's stars stand for, or null if the command is another one. */
function matching(pattern: string, command: string): string[] | null {
  const wanted = pattern.split(" ");
  const words = command.split(" ");
  const fits = words.every((word, index) => (wanted[index] === "*" ? /^[^-]/.test(word) : wanted[index] === word));
  return fits && words.length === wanted.length ? words.filter((_, index) => wanted[index] === "*") : null;
}

export function offerFor(offered: OfferedCommand[], command: string): OfferedCommand | undefined {
  const offer = offered.find(({ pattern }) => matching(pattern, command));
  const words = (offer && matching(offer.pattern, command)) ?? [];
  return offer && { ...offer, label: offer.label.replace(/\$(\d)/g, (_, digit) => words[Number(digit) - 1] ?? "") };
}

const ACTIONS: Record<string, Omit<Action, "target">> = {
  "online *": { action: "online" },
  "offline *": { action: "offline" },
  "restart *": { action: "restart" },
  "reset *": { action: "reset" },
  "drill *": { action: "drill" },
  "move *": { action: "move" },
  "move * *": { action: "move" },
  "move * --to *": { action: "move" },
  "resume *": { action: "resume", failback: false },
  "pause * --drain": { action: "pause", drain: true },
  "maintenance off *": { action: "maintenance", on: false },
};

function screenFor(command: string, finding: Advice, status: Status): Step | undefined {
  const [verb, name, set = ""] = command.split(" ");
  switch (verb) {
    case "why":
    case "status": {
      const group = status.groups.find((each) => [each, ...each.resources].some((part) => part.name === name));
      return group && { link: linkTo("group", group.name), label: "See why" };
    }
    case "events":
      return { link: linkTo("history", "events", finding.group ?? ""), label: "Show the events" };
    case "files":
      return { link: linkTo("files", set), label: "Open the files" };
    case "operations":
    case "update":
      return { link: linkTo("history", "operations"), label: "Open the update" };
    case "edit":
      return { link: linkTo("configuration"), label: "Edit the configuration" };
  }
  return undefined;
}

const PROCEDURE =
  /^(protect|add data|remove) ([^\s-]\S*)((?: --no-test| --hand-back| --(?:address|group|storage|replicate|with|without) \S+)*)$/;

function procedureFor(command: string): Step | undefined {
  const [, target, subject, rest = ""] = PROCEDURE.exec(command) ?? [];
  const options = rest
    .split(/ (?=--)/)
    .filter(Boolean)
    .map((option) => option.replace(" ", "="));
  const isOffered = subject && (target !== "remove" || options.includes("--hand-back"));
  return isOffered ? { procedure: { target: target as ProcedureCall["target"], subject, options } } : undefined;
}

export function stepsOf(finding: Advice, status: Status): Step[] {
  const steps = commandsIn(finding).map((command): Step => {
    for (const [pattern, action] of Object.entries(ACTIONS)) {
      const [target, to] = matching(pattern, command) ?? [];
      if (target) {
        return { action: { ...action, target, to } };
      }
    }
    return screenFor(command, finding, status) ?? procedureFor(command) ?? { command };
  });
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()];
}
