// The states of the API as an icon with a word.
import type { ComponentChildren } from "preact";
import type { Group, Resource, Severity } from "../api/cluster-types";
import { Icon, type Tone } from "./Icon";
import { stateName } from "./words";

export interface Look {
  tone: Tone;
  label: string;
}

const TONES: Record<string, Tone> = {
  online: "good",
  up: "good",
  ok: "good",
  ready: "good",
  stopped: "warning",
  timed_out: "bad",
  aborted: "off",
  cancelled: "off",
  done: "good",
  "online-pending": "busy",
  "offline-pending": "busy",
  running: "busy",
  "partial-online": "warning",
  degraded: "warning",
  slow: "warning",
  seeking: "warning",
  uninitialised: "warning",
  refused: "warning",
  failed: "bad",
  down: "bad",
  offline: "off",
  none: "off",
  paused: "paused",
};
export const SEVERITY_TONES: Record<Severity, Tone> = { info: "info", warning: "warning", error: "bad", critical: "bad" };

/** A state that a later release adds is shown by its name. */
export function lookOf(state: string): Look {
  return { tone: TONES[state] ?? "unknown", label: stateName(state) };
}

export function lookOfResource(resource: Resource): Look {
  if (resource.waiting) {
    return { tone: "warning", label: "waiting" };
  }
  if (resource.type === "print-queue" && resource.state === "online" && resource.health === "degraded") {
    return { tone: "paused", label: "paused" };
  }
  const unhealthy = resource.state === "online" && (resource.health === "degraded" || resource.health === "failed");
  return unhealthy ? { tone: "warning", label: "online, unhealthy" } : lookOf(resource.state);
}

export function lookOfGroup(group: Group): Look {
  if (group.draining_to) {
    return { tone: "busy", label: `moving to ${group.draining_to}` };
  }
  if (group.state === "offline" && group.wanted === "online") {
    return { tone: "bad", label: "not running" };
  }
  if (group.state === "online" && group.resources.some((resource) => lookOfResource(resource).tone === "warning")) {
    return { tone: "warning", label: "online, unhealthy" };
  }
  return lookOf(group.state);
}

export function State({ tone, label }: { tone: Tone; label: ComponentChildren }) {
  return (
    <span class={`state tone-${tone}`}>
      <Icon name={tone} />
      <span>{label}</span>
    </span>
  );
}
