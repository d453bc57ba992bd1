// The administrator's password, which a change needs again. It is only in this tab's memory, and only for the job at hand.
import { Store } from "./store";

const LONGEST_HOLD_MS = 300_000;
const BETWEEN_STEPS_MS = 5000;

export interface PasswordPrompt {
  error: string;
  /** Null means that the user has cancelled. */
  answer: (password: string | null) => void;
}

export const passwordPrompt = new Store<PasswordPrompt | null>(null);

let held: { password: string; job: string; typedAt: number; usedAt: number } | null = null;
let asking: Promise<string | null> | null = null;

/** Names the job that a request is a step of. A password that was typed for one job is never sent for another. */
export function jobOf(path: string, body: { action?: string; target?: string } = {}): string {
  if (["secrets", "config/plan"].includes(path) || body.action === "apply") {
    return "configuration";
  }
  if (body.action === "confirm" || body.action === "rollback") {
    return "confirmation";
  }
  return body.action ? `${body.action} ${body.target}` : path.replace(/^requests\/files\/.*/, "files");
}

/** After a change has begun, its password serves only the step that completes it, if there is one. */
export function passPasswordOn(job: string, next: string | null): void {
  if (held?.job === job) {
    held = next === null ? null : { ...held, job: next };
  }
}

export function forgetPassword(): void {
  held = null;
}

/** `jobIsOpen` says that a further step may need the password, such as the confirmation of a change. */
export function expirePassword(jobIsOpen: boolean): void {
  const now = Date.now();
  if (held && (now - held.typedAt > LONGEST_HOLD_MS || (!jobIsOpen && now - held.usedAt > BETWEEN_STEPS_MS))) {
    held = null;
  }
}

/** Asks the user unless the password is still held for this job. Requests that wait at the same time share one question. */
export function passwordForChange(job: string, error: string): Promise<string | null> {
  if (held?.job === job) {
    held.usedAt = Date.now();
    return Promise.resolve(held.password);
  }
  return (asking ??= new Promise((resolve) => {
    const answer = (password: string | null) => {
      held = password === null ? null : { password, job, typedAt: Date.now(), usedAt: Date.now() };
      asking = null;
      passwordPrompt.set(null);
      resolve(password);
    };
    passwordPrompt.set({ error, answer });
  }));
}
