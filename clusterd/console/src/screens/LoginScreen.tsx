// Offers the ways to log in that this server accepts.
import { useEffect, useState } from "preact/hooks";
import { logIn } from "../api/client";
import { useJson, useSubmission } from "../state/loading";
import { capitalised } from "../ui/format";
import { Icon } from "../ui/Icon";
import { ErrorNotice, Form, Notice, Prose, WhenLoaded } from "../ui/parts";

function PasswordForm({ busy, onSubmit }: { busy: boolean; onSubmit: (credentials: object) => void }) {
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  return (
    <Form onSubmit={() => onSubmit({ user, password })}>
      <label class="field">
        User name
        <input
          type="text"
          autocomplete="username"
          autocapitalize="none"
          required
          value={user}
          onInput={(event) => setUser(event.currentTarget.value)}
        />
      </label>
      <label class="field">
        Password
        <input
          type="password"
          autocomplete="current-password"
          required
          value={password}
          onInput={(event) => setPassword(event.currentTarget.value)}
        />
      </label>
      <button type="submit" class="primary" disabled={busy}>
        Log in
      </button>
    </Form>
  );
}

export function LoginScreen({ message }: { message: string }) {
  const offer = useJson("login");
  const cluster = offer.data?.cluster;
  useEffect(() => {
    document.title = `${cluster || "clusterd"}: log in`;
  }, [cluster]);
  const { busy, error, submit } = useSubmission();
  const send = (credentials: object) => submit(() => logIn(credentials));
  return (
    <main class="login card stack">
      <h1 class="brand">
        <Icon name="pair" /> {cluster ? `Cluster ${cluster}` : "clusterd console"}
      </h1>
      {message && !error && (
        <Notice tone="info" role="status">
          <p>
            <Prose text={capitalised(message)} />
          </p>
        </Notice>
      )}
      <ErrorNotice error={capitalised(error)} />
      <WhenLoaded loaded={offer}>
        {({ methods }) => (
          <>
            {methods.includes("token") && (
              <p>
                <Prose text="To log in, open a link that 'clusterctl console' prints. Each link works once." />
              </p>
            )}
            {methods.includes("certificate") && (
              <button type="button" class="primary" disabled={busy} onClick={() => send({ certificate: true })}>
                Log in with your certificate
              </button>
            )}
            {methods.includes("password") && <PasswordForm busy={busy} onSubmit={send} />}
            {methods.length === 0 && <p>This console needs a client certificate. Install the certificate in your browser.</p>}
          </>
        )}
      </WhenLoaded>
      {offer.data?.manual && (
        <a class="small" href="manual/operate/console.html" target="_blank">
          Help with the console
        </a>
      )}
    </main>
  );
}
