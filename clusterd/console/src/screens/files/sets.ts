// The sets of files that are kept equal on both nodes. See SetReport in features/data/model/messages/files_messages.hpp.
import { askNode } from "../../api/client";
import type { Finding, Status } from "../../api/cluster-types";
import { type Loaded, useLoaded } from "../../state/loading";

export interface FileSet {
  name: string;
  path: string;
  group: string;
}

export interface SetReport {
  state: "unknown" | "equal" | "different" | "done" | "failed";
  message: string;
  token: string;
  differences: { path: string; reason: string; diff: string }[];
  omitted: number;
  versions: { version: number; time: string; origin: string; changed: string }[];
}

export function useFileSets({ revision }: Status): Loaded<FileSet[]> {
  return useLoaded("sets", async () => (await askNode<{ sets: FileSet[] }>("files/list")).sets, { when: revision });
}

export function fileProblems({ diagnosis }: Status, sets: FileSet[]): Finding[] {
  return (diagnosis?.findings ?? []).filter(
    ({ code, group }) => code.startsWith("files-") && sets.some((set) => set.group === (group ?? "")),
  );
}
