// Asks an administrator for the password when the server wants it for a change.
import { useEffect, useState } from "preact/hooks";
import { operations, status } from "../state/cluster";
import { expirePassword, forgetPassword, type PasswordPrompt, passwordPrompt } from "../state/password";
import { useStore } from "../state/store";
import { Dialog, DialogButtons } from "../ui/Dialog";
import { Form } from "../ui/parts";

function jobIsOpen(): boolean {
  return (
    document.querySelector("dialog[open]") !== null ||
    Boolean(status.value?.confirm_until) ||
    operations.value.some(({ action, state }) => state === "running" && (action === "procedure" || action === "apply"))
  );
}

function Question({ user, prompt: { error, answer } }: { user: string; prompt: PasswordPrompt }) {
  const [password, setPassword] = useState("");
  return (
    <Dialog title="Confirm that it is you" onClose={() => answer(null)}>
      <Form onSubmit={() => answer(password)}>
        <p>This step runs as root on the nodes, and is recorded under your name.</p>
        <label class="field">
          <span>Password of {user}</span>
          <input
            type="password"
            required
            autofocus
            autocomplete="current-password"
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </label>
        <DialogButtons label="Confirm" error={error} onCancel={() => answer(null)} />
      </Form>
    </Dialog>
  );
}

export function PasswordDialog({ user }: { user: string }) {
  const prompt = useStore(passwordPrompt);
  useEffect(() => {
    const timer = setInterval(() => expirePassword(jobIsOpen()), 500);
    return () => {
      clearInterval(timer);
      passwordPrompt.value?.answer(null);
      forgetPassword();
    };
  }, [user]);
  return prompt && <Question key={prompt.error} user={user} prompt={prompt} />;
}
