// The parts of the page that are not current, although the connection may be. While there is one, the page does not say "Live".
import { useLayoutEffect } from "preact/hooks";
import { Store } from "./store";

/** Each entry has a sentence for the user. */
export const staleParts = new Store<{ reason: string }[]>([]);

/** Returns a function that removes the mark. */
export function markStale(reason: string): () => void {
  const part = { reason };
  staleParts.set([...staleParts.value, part]);
  return () => staleParts.set(staleParts.value.filter((each) => each !== part));
}

/** Marks the page as partly stale while there is a reason, and the component is shown. */
export function useStaleMark(reason: string | undefined): void {
  useLayoutEffect(() => (reason ? markStale(reason) : undefined), [reason]);
}
