// The lines that differ between two texts.
import { structuredPatch } from "diff";
import { useMemo } from "preact/hooks";
import { useFirst } from "../../ui/parts";

const TIME_LIMIT_MS = 2000;
const CLASSES: Record<string, string> = { "+": "added", "-": "removed", "@": "muted" };

function differingLines(before: string, after: string): string[] | undefined {
  const patch = structuredPatch("", "", `${before.trimEnd()}\n`, `${after.trimEnd()}\n`, "", "", {
    context: 2,
    timeout: TIME_LIMIT_MS,
  });
  return patch?.hunks.flatMap((hunk) => [`@ line ${hunk.newStart}`, ...hunk.lines]);
}

export function Diff({ before, after }: { before: string; after: string }) {
  const lines = useMemo(() => differingLines(before, after), [before, after]);
  const [shown, more] = useFirst(lines ?? [], 300);
  if (!lines?.length) {
    return <p class="muted">{lines ? "The texts are the same." : "The texts differ in too many lines to compare them here."}</p>;
  }
  return (
    <div class="diff scrolls" tabIndex={0} role="group" aria-label="Differences">
      {shown.map((line, index) => (
        <div key={index} class={CLASSES[line.charAt(0)]}>
          {line}
        </div>
      ))}
      {more}
    </div>
  );
}
