// A long operation of the daemon (wire/operation.hpp), and its steps.
import type { Tone } from "../../ui/Icon";
import { State } from "../../ui/State";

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

export function Steps({ operation: { steps, step, state }, planned }: { operation: LongOperation; planned?: boolean }) {
  const lookAt = (index: number): [Tone, string] => {
    if (planned || index > step) {
      return ["off", "not begun"];
    }
    return index < step || state === "done" ? ["good", "done"] : state === "running" ? ["busy", "in progress"] : ["bad", "stopped"];
  };
  return (
    <ol class="steps">
      {steps.map(({ text }, index) => {
        const [tone, word] = lookAt(index);
        return (
          text && (
            <li key={index}>
              <State
                tone={tone}
                label={
                  <>
                    {text}
                    <span class="unseen"> ({word})</span>
                  </>
                }
              />
            </li>
          )
        );
      })}
    </ol>
  );
}
