// A long operation of the daemon (wire/operation.hpp), and its steps.
import type { LongOperation } from "../../api/duty-types";
import type { Tone } from "../../ui/Icon";
import { State } from "../../ui/State";

const TONES = { "not begun": "off", "in progress": "busy", done: "good", stopped: "bad", ended: "info" } satisfies Record<
  string,
  Tone
>;
export type StepState = keyof typeof TONES;

export function StepLine({ text, state }: { text: string; state: StepState }) {
  const label = (
    <>
      {text}
      <span class="unseen"> ({state})</span>
    </>
  );
  return <State tone={TONES[state]} label={label} />;
}

export function Steps({ operation: { steps, step, state }, planned }: { operation: LongOperation; planned?: boolean }) {
  const stateAt = (index: number): StepState => {
    if (planned || index > step) {
      return "not begun";
    }
    return index < step || state === "done" ? "done" : state === "running" ? "in progress" : "stopped";
  };
  return (
    <ol class="steps">
      {steps.map(
        ({ text }, index) =>
          text && (
            <li key={index}>
              <StepLine text={text} state={stateAt(index)} />
            </li>
          ),
      )}
    </ol>
  );
}
