// Hooks that load data for a component.
import { useEffect, useRef, useState } from "preact/hooks";
import { errorText, FinalError, get } from "../api/client";
import type { GetReplies } from "../api/replies";
import { useStaleMark } from "./stale-parts";

const MIN_PAUSE_MS = 300;
const RETRY_MS = 3000;
const OVERDUE_MS = 10_000;

/** Data beside an error is stale. */
export interface Loaded<T> {
  data?: T;
  error?: string;
  /** When the data arrived. */
  time?: number;
}

interface Reloading {
  /** The data is loaded again when this value changes. */
  when?: unknown;
  everyMs?: number;
}

/**
 * Calls `load`, and calls it again when `key` changes. Data that belongs to another key is never returned, but old data stays
 * while the same key is reloaded. Only one request runs at a time, so a burst of events does not flood the server.
 * If a reload fails or is overdue, the page is marked as partly stale.
 */
export function useLoaded<T>(key: string, load: () => Promise<T>, { when, everyMs }: Reloading = {}): Loaded<T> {
  const [result, setResult] = useState<Loaded<T> & { key?: string }>({});
  const latest = useRef({ load, when, reload: () => {} });
  latest.current.load = load;
  useEffect(() => {
    const state = { active: true, busy: false, again: false, timer: 0 };
    const markOverdue = () =>
      setResult((old) =>
        old.key === key && old.time && !old.error ? { ...old, error: "The server's response is overdue." } : old,
      );
    const finish = (loaded: Loaded<T>, isFinal = false) => {
      state.busy = false;
      const pause = state.again ? MIN_PAUSE_MS : loaded.error ? RETRY_MS : everyMs;
      if (state.active) {
        clearTimeout(state.timer);
        setResult((old) => ({ key, ...(old.key === key && { data: old.data, time: old.time }), ...loaded }));
        state.timer = pause && !isFinal ? setTimeout(reload, pause) : 0;
      }
    };
    const reload = () => {
      state.again = state.busy;
      if (!state.busy) {
        state.busy = true;
        clearTimeout(state.timer);
        state.timer = setTimeout(markOverdue, OVERDUE_MS);
        latest.current.load().then(
          (data) => finish({ data, time: Date.now() }),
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
  const loaded = result.key === key ? result : {};
  useStaleMark(loaded.data === undefined ? undefined : loaded.error);
  return loaded;
}

export function useJson<Path extends keyof GetReplies>(path: Path, reloading?: Reloading): Loaded<GetReplies[Path]> {
  return useLoaded(path, () => get(path), reloading);
}

/** Returns a function that loads the document once. A failed request is not remembered. */
export function loadOnce<Path extends keyof GetReplies>(path: Path): () => Promise<GetReplies[Path]> {
  let pending: Promise<GetReplies[Path]> | null = null;
  return () =>
    (pending ??= get(path).catch((error: unknown) => {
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
