// The lines that differ between two texts.
import { structuredPatch } from "diff";
import { useMemo } from "preact/hooks";
import { DiffLines } from "../../ui/DiffLines";

const TIME_LIMIT_MS = 2000;

function differingLines(before: string, after: string): string[] | undefined {
  const patch = structuredPatch("", "", `${before.trimEnd()}\n`, `${after.trimEnd()}\n`, "", "", {
    context: 2,
    timeout: TIME_LIMIT_MS,
  });
  return patch?.hunks.flatMap((hunk) => [`@ line ${hunk.newStart}`, ...hunk.lines]);
}

export function Diff({ before, after }: { before: string; after: string }) {
  const lines = useMemo(() => differingLines(before, after), [before, after]);
  if (!lines?.length) {
    return <p class="muted">{lines ? "The texts are the same." : "The texts differ in too many lines to compare them here."}</p>;
  }
  return <DiffLines lines={lines} />;
}
