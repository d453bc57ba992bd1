// Requests to the console's server. The session's secret is sent in a header, never in a cookie, so another site cannot use it.
import { Store } from "../state/store";
import type { Session } from "./console-types";

const SECRET_KEY = "clusterd-session";
const TIMEOUT_MS = 30_000;

export type Login = { state: "checking" } | { state: "out"; message: string } | { state: "in"; session: Session };
export const login = new Store<Login>({ state: "checking" });

export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function endSession(message: string): void {
  sessionStorage.removeItem(SECRET_KEY);
  login.set({ state: "out", message });
}

async function refusalText(response: Response): Promise<string> {
  const body = (await response.json().catch(() => null)) as { error?: string } | null;
  return body?.error ?? `The server responded with status ${response.status}.`;
}

/** Sends a GET request, or a POST request if there is a body. Throws an error with a message for the user. */
export async function request(path: string, body?: object, signal = AbortSignal.timeout(TIMEOUT_MS)): Promise<Response> {
  const secret = sessionStorage.getItem(SECRET_KEY);
  const response = await fetch(`console/${path}`, {
    method: body ? "POST" : "GET",
    headers: { ...(secret && { Authorization: `Bearer ${secret}` }), ...(body && { "Content-Type": "application/json" }) },
    body: body ? JSON.stringify(body) : null,
    cache: "no-store",
    signal,
  }).catch(() => {
    throw new Error("The console's server does not respond.");
  });
  if (response.status === 401 && path !== "login" && secret === sessionStorage.getItem(SECRET_KEY)) {
    endSession("Your session has ended.");
  }
  if (!response.ok) {
    throw new Error(await refusalText(response));
  }
  return response;
}

export async function json<T>(path: string, body?: object): Promise<T> {
  return (await (await request(path, body)).json()) as T;
}

export async function plainText(path: string): Promise<string> {
  return (await request(path)).text();
}

export async function logIn(credentials: object): Promise<void> {
  const { session: secret, ...session } = await json<Session & { session: string }>("login", credentials);
  sessionStorage.setItem(SECRET_KEY, secret);
  login.set({ state: "in", session });
}

export async function logOut(): Promise<void> {
  // If the server is unreachable, forgetting the secret is all that the page can do.
  await request("logout", {}).catch(() => null);
  endSession("You have logged out.");
}

/** Logs in with the token in the URL, or else continues this tab's session. */
export async function resumeSession(): Promise<void> {
  const token = /^#token=(\w+)/.exec(location.hash)?.[1];
  let message = "";
  if (token) {
    history.replaceState(null, "", location.pathname);
    try {
      await logIn({ token });
      return;
    } catch (error) {
      message = errorText(error);
    }
  }
  try {
    const known = sessionStorage.getItem(SECRET_KEY) !== null;
    login.set(known ? { state: "in", session: await json<Session>("session") } : { state: "out", message });
  } catch (error) {
    login.set({ state: "out", message: message || errorText(error) });
  }
}
