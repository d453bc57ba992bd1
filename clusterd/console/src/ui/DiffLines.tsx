// The lines of a unified diff.
import { useFirst } from "./parts";

const CLASSES: Record<string, string> = { "+": "added", "-": "removed", "@": "muted" };

export function DiffLines({ lines }: { lines: string[] }) {
  const [shown, more] = useFirst(lines, 300);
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
