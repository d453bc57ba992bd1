// Requests to the console's server. The session's secret is sent in a header, never in a cookie, so another site cannot use it.
import { forgetPassword, jobOf, passwordForChange } from "../state/password";
import { Store } from "../state/store";
import { capitalised } from "../ui/format";
import type { Session } from "./console-types";
import type { GetReplies, NodeReplies, PostReplies } from "./replies";

const SECRET_KEY = "clusterd-session";
const TIMEOUT_MS = 30_000;
/** For requests that make the nodes work, which takes longer. */
export const SLOW_TIMEOUT_MS = 10 * TIMEOUT_MS;

export type Login = { state: "checking" } | { state: "out"; message: string } | { state: "in"; session: Session };
export const login = new Store<Login>({ state: "checking" });

export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function endSession(message: string): void {
  localStorage.removeItem(SECRET_KEY);
  login.set({ state: "out", message });
}

/** The failure of a request that needs the password. Only the user repeats such a request. */
export class FinalError extends Error {}

async function refusalOf(response: Response): Promise<{ error: string; code?: string }> {
  const body = (await response.json().catch(() => null)) as { error?: string; code?: string } | null;
  return { error: body?.error ?? `The server responded with status ${response.status}.`, code: body?.code };
}

async function send(path: string, body: object | undefined, signal: AbortSignal, password: string): Promise<Response> {
  const secret = localStorage.getItem(SECRET_KEY);
  const response = await fetch(`console/${path}`, {
    method: body ? "POST" : "GET",
    headers: {
      ...(secret && { Authorization: `Bearer ${secret}` }),
      ...(body && { "Content-Type": "application/json" }),
      ...(password && { "Clusterd-Password": encodeURIComponent(password) }),
    },
    body: body ? JSON.stringify(body) : null,
    cache: "no-store",
    signal,
  }).catch(() => {
    throw new Error("The console's server does not respond.");
  });
  if (response.status === 401 && path !== "login" && secret === localStorage.getItem(SECRET_KEY)) {
    endSession("Your session has ended.");
  }
  return response;
}

/**
 * Sends a GET request, or a POST request if there is a body. If the server wants the password again, the user is asked for it.
 * `limit` is the time for each attempt in milliseconds, or a signal. Throws an error with a message for the user.
 */
export async function request(path: string, body?: object, limit: number | AbortSignal = TIMEOUT_MS): Promise<Response> {
  for (let password: string | null = ""; password !== null;) {
    const response = await send(path, body, typeof limit === "number" ? AbortSignal.timeout(limit) : limit, password);
    if (response.ok) {
      return response;
    }
    const { error, code } = await refusalOf(response);
    if (code === "wrong-password" || code === "too-many-attempts") {
      forgetPassword();
    }
    if (code !== "wrong-password" && (code !== "password-required" || password)) {
      throw password ? new FinalError(error) : new Error(error);
    }
    password = await passwordForChange(jobOf(path, body), code === "wrong-password" ? `${capitalised(error)}.` : "");
  }
  throw new FinalError("This step needs your password, so it was not done.");
}

export async function get<Path extends keyof GetReplies>(path: Path): Promise<GetReplies[Path]> {
  return (await (await request(path)).json()) as GetReplies[Path];
}

export async function post<Path extends keyof PostReplies>(path: Path, body: object, limitMs?: number): Promise<PostReplies[Path]> {
  return (await (await request(path, body, limitMs)).json()) as PostReplies[Path];
}

/** Sends a request such as "files/log" to a node, by default the console's own. */
export async function askNode<What extends keyof NodeReplies>(
  what: What,
  body: object = {},
  node = "",
): Promise<NodeReplies[What]> {
  return (await (await request(`requests/${what}/${encodeURIComponent(node)}`, body, SLOW_TIMEOUT_MS)).json()) as NodeReplies[What];
}

export async function plainText(path: string): Promise<string> {
  return (await request(path)).text();
}

export async function logIn(credentials: object): Promise<void> {
  const { session: secret, ...session } = await post("login", credentials);
  localStorage.setItem(SECRET_KEY, secret);
  login.set({ state: "in", session });
}

export async function logOut(): Promise<void> {
  // If the server is unreachable, forgetting the secret is all that the page can do.
  await post("logout", {}).catch(() => null);
  endSession("You have logged out.");
}

/** Logs in with the token in the URL, or else continues the session that all tabs share. */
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
    const known = localStorage.getItem(SECRET_KEY) !== null;
    login.set(known ? { state: "in", session: await get("session") } : { state: "out", message });
  } catch (error) {
    login.set({ state: "out", message: message || errorText(error) });
  }
}

// A login or a logout in another tab applies to this tab too.
addEventListener("storage", ({ key }) => {
  if (key === SECRET_KEY) {
    void resumeSession();
  }
});
