// What the daemon's duties reply to the page's requests.

export interface Queue {
  name: string;
  prints: boolean;
  accepts: boolean;
  reason: string;
  jobs: number;
}

export interface Served {
  /** It is null if the group has no print server. */
  queues: Queue[] | null;
  disks: { resource: string; free_bytes: number; total_bytes: number }[] | null;
}

export interface FileSet {
  name: string;
  path: string;
  group: string;
}

/** See SetReport in features/data/model/messages/files_messages.hpp. */
export interface SetReport {
  state: "unknown" | "equal" | "different" | "done" | "failed";
  message: string;
  token: string;
  differences: { path: string; reason: string; diff: string }[];
  omitted: number;
  versions: { version: number; time: string; origin: string; changed: string }[];
}

/** See wire/operation.hpp. */
export interface LongOperation {
  id: string;
  kind: string;
  order: { target: string; user: string; reason: string };
  state: string;
  started_ms: number;
  steps: { text: string }[];
  notes: string[];
  step: number;
  waiting: string;
  progress: { time_ms: number; text: string }[];
  message: string;
  next: string;
  moves: { group: string; from: string; to: string; client_ms: number }[];
}
