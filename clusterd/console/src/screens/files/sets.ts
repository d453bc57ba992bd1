// The sets of files that are kept equal on both nodes.
import { askNode } from "../../api/client";
import type { Finding, Status } from "../../api/cluster-types";
import type { FileSet } from "../../api/duty-types";
import { type Loaded, useLoaded } from "../../state/loading";

export function useFileSets({ revision }: Status): Loaded<FileSet[]> {
  return useLoaded("sets", async () => (await askNode("files/list")).sets, { when: revision });
}

export function fileProblems({ diagnosis }: Status, sets: FileSet[]): Finding[] {
  return (diagnosis?.findings ?? []).filter(
    ({ code, group }) => code.startsWith("files-") && sets.some((set) => set.group === (group ?? "")),
  );
}
