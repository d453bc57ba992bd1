// Hooks that load data for a component.
import { useEffect, useRef, useState } from "preact/hooks";
import { errorText, FinalError, json } from "../api/client";

const MIN_PAUSE_MS = 300;
const RETRY_MS = 3000;

export interface Loaded<T> {
  data?: T;
  error?: string;
}

interface Reloading {
  /** The data is loaded again when this value changes. */
  when?: unknown;
  everyMs?: number;
}

/**
 * Calls `load`, and calls it again when `key` changes. Data that belongs to another key is never returned, but old data stays
 * while the same key is reloaded. Only one request runs at a time, so a burst of events does not flood the server.
 */
export function useLoaded<T>(key: string, load: () => Promise<T>, { when, everyMs }: Reloading = {}): Loaded<T> {
  const [result, setResult] = useState<Loaded<T> & { key?: string }>({});
  const latest = useRef({ load, when, reload: () => {} });
  latest.current.load = load;
  useEffect(() => {
    const state = { active: true, busy: false, again: false, timer: 0 };
    const finish = (loaded: Loaded<T>, isFinal = false) => {
      state.busy = false;
      const pause = state.again ? MIN_PAUSE_MS : loaded.error ? RETRY_MS : everyMs;
      if (state.active) {
        setResult((old) => ({ key, data: old.key === key ? old.data : undefined, ...loaded }));
        state.timer = pause && !isFinal ? setTimeout(reload, pause) : 0;
      }
    };
    const reload = () => {
      state.again = state.busy;
      if (!state.busy) {
        state.busy = true;
        clearTimeout(state.timer);
        latest.current.load().then(
          (data) => finish({ data }),
          (error: unknown) => finish({ error: errorText(error) }, error instanceof FinalError),
        );
      }
    };
    latest.current.reload = reload;
    reload();
    return () => {
      state.active = false;
      clearTimeout(state.timer);
    };
  }, [key, everyMs]);
  useEffect(() => {
    if (latest.current.when !== when) {
      latest.current.when = when;
      latest.current.reload();
    }
  }, [when]);
  return result.key === key ? result : {};
}

export function useJson<T>(path: string, reloading?: Reloading): Loaded<T> {
  return useLoaded(path, () => json<T>(path), reloading);
}

/** Returns a function that loads the document once. A failed request is not remembered. */
export function loadOnce<T>(path: string): () => Promise<T> {
  let pending: Promise<T> | null = null;
  return () =>
    (pending ??= json<T>(path).catch((error: unknown) => {
      pending = null;
      throw error;
    }));
}

/** Runs a request for a button or form, and keeps its error. */
export function useSubmission(): { busy: boolean; error: string; submit: (work: () => Promise<unknown>) => void } {
  const [state, setState] = useState({ busy: false, error: "" });
  const submit = (work: () => Promise<unknown>) => {
    setState({ busy: true, error: "" });
    work().then(
      () => setState({ busy: false, error: "" }),
      (error: unknown) => setState({ busy: false, error: errorText(error) }),
    );
  };
  return { ...state, submit };
}
