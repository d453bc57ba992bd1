// What the page knows about the cluster. api/stream.ts keeps these stores current.
import { post, login } from "../api/client";
import type { ClusterEvent, Status } from "../api/cluster-types";
import type {
  Action,
  CommandAction,
  ConfigurationAction,
  OfferedCommand,
  Operation,
  ProcedureAction,
  Role,
  Session,
} from "../api/console-types";
import { jobOf, passPasswordOn } from "./password";
import { Store, useStore } from "./store";

const MAX_EVENTS = 5000;
const MAX_OPERATIONS = 50;

export type Connection =
  { state: "connecting" | "live" } | { state: "lost"; since: number } | { state: "no-daemon"; since: number; error: string };

export const connection = new Store<Connection>({ state: "connecting" });
export const status = new Store<Status | null>(null);
/** The newest event comes first. */
export const events = new Store<ClusterEvent[]>([]);
/** The newest operation comes first. */
export const operations = new Store<Operation[]>([]);
export const offeredCommands = new Store<OfferedCommand[]>([]);

let clockOffsetMs = 0;

export function setServerTime(timeMs: number): void {
  clockOffsetMs = timeMs - Date.now();
}

/** Returns the time on the node. Deadlines refer to that clock, and the browser's clock may be wrong. */
export function serverTime(): number {
  return Date.now() + clockOffsetMs;
}

export function patchStatus(patch: Status): void {
  const changed = new Map(patch.groups.map((group) => [group.name, group]));
  const groups = status.value?.groups ?? [];
  status.set({ ...patch, groups: changed.size ? groups.map((group) => changed.get(group.name) ?? group) : groups });
}

export function addEvents(oldestFirst: ClusterEvent[]): void {
  const known = new Set(events.value.map((event) => event.id));
  const added = oldestFirst.filter((event) => !known.has(event.id)).reverse();
  if (added.length) {
    const all = [...added, ...events.value].sort((a, b) => Number(a.time < b.time) - Number(a.time > b.time));
    events.set(all.slice(0, MAX_EVENTS));
  }
}

export function recordOperation(operation: Operation): void {
  const known = operations.value.find((each) => each.id === operation.id);
  // The response to a request can arrive after a newer state from the stream.
  if (known && known.version >= operation.version) {
    return;
  }
  const all = [operation, ...operations.value.filter((each) => each !== known)];
  operations.set(all.sort((a, b) => b.started_ms - a.started_ms).slice(0, MAX_OPERATIONS));
}

/** Returns the ID of the operation. */
export async function startOperation(
  action: Action | CommandAction | ConfigurationAction | ProcedureAction,
  reason: string,
): Promise<string> {
  const operation = await post("operations", { ...action, reason });
  const next = action.action === "apply" ? "confirmation" : action.action === "procedure" ? `operations/${operation.id}` : null;
  passPasswordOn(jobOf("operations", action), next);
  recordOperation(operation);
  return operation.id;
}

export function forgetCluster(): void {
  connection.set({ state: "connecting" });
  status.set(null);
  events.set([]);
  operations.set([]);
}

export function useIsLive(): boolean {
  return useStore(connection).state === "live";
}

export function useSession(): Session | null {
  const current = useStore(login);
  return current.state === "in" ? current.session : null;
}

/** It only decides what the page offers. The server enforces the roles. */
export function useHasRole(role: Role): boolean {
  const session = useSession();
  return role === "look" || (role === "operate" ? session?.role === "operate" : session?.may_apply === true);
}

/** Returns a value that changes with every new event. The history that the server derives from events is then outdated. */
export function useEventMark(): string {
  const all = useStore(events);
  return `${all.length} ${all[0]?.id ?? ""}`;
}
