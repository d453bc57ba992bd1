// The screen that is shown. The route is in the URL's fragment, such as #/group/web, so the server has only one page.
import { Store } from "./store";

function readRoute(): string[] {
  try {
    return location.hash.startsWith("#/") ? location.hash.slice(2).split("/").map(decodeURIComponent) : [];
  } catch {
    return [];
  }
}

export const route = new Store(readRoute());
addEventListener("hashchange", () => route.set(readRoute()));

export function linkTo(...parts: string[]): string {
  return `#/${parts.map(encodeURIComponent).join("/")}`;
}

/** Returns the URL only if it is a web address, so that a URL from another machine cannot run a script. */
export function webAddress(url: string | null | undefined): string | undefined {
  return url && /^https?:\/\//i.test(url) ? url : undefined;
}
