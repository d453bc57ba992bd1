// The text in the editor. It is kept while the user visits other screens.
import { useEffect, useState } from "preact/hooks";
import { errorText, post, login, plainText } from "../../api/client";
import type { CheckResult } from "../../api/console-types";
import { operations } from "../../state/cluster";
import { type Loaded, useLoaded } from "../../state/loading";
import { Store } from "../../state/store";

const CHECK_AFTER_MS = 400;
const MAX_ERRORS = 3;

export interface Configuration {
  revision: number;
  xml: string;
}

export interface Draft {
  /** The configuration that the edit began from. */
  base: Configuration;
  text: string;
  /** The ID of the operation that is applying this text. */
  applying?: string;
}

export const draft = new Store<Draft | null>(null);

export function isEdited(current: Draft | null): boolean {
  return current !== null && current.text !== current.base.xml;
}

export function setText(text: string): void {
  if (draft.value && draft.value.text !== text) {
    draft.set({ base: draft.value.base, text });
  }
}

export function startFrom(base: Configuration): void {
  draft.set({ base, text: base.xml });
}

/** A text that was applied is no longer an edit, so the editor follows the active configuration again. */
function forgetAppliedEdit(): void {
  const current = draft.value;
  if (current?.applying && operations.value.find(({ id }) => id === current.applying)?.state === "done") {
    startFrom({ revision: current.base.revision, xml: current.text });
  }
}

operations.subscribe(forgetAppliedEdit);
draft.subscribe(forgetAppliedEdit);

// An edit survives an expired session, but another user of the same tab must not see it.
let author = login.value.state === "in" ? login.value.session.user : "";
login.subscribe(() => {
  if (login.value.state === "in" && login.value.session.user !== author) {
    author = login.value.session.user;
    draft.set(null);
  }
});

addEventListener("beforeunload", (event) => {
  if (isEdited(draft.value)) {
    event.preventDefault();
  }
});

/** The editor has only one kind of line ending. */
export async function loadConfiguration(revision: number): Promise<Configuration> {
  return { revision, xml: (await plainText("v1/config")).replace(/\r\n?/g, "\n") };
}

/** Loads the active configuration, and puts it into the editor unless the user has edited the text. */
export function useActiveConfiguration(revision: number, edited: boolean): Loaded<Configuration> {
  const active = useLoaded("configuration", () => loadConfiguration(revision), { when: revision });
  useEffect(() => {
    // An apply whose resources fail has still made its text the active one.
    if (active.data && (!isEdited(draft.value) || draft.value?.text === active.data.xml)) {
      startFrom(active.data);
    }
  }, [active.data, edited]);
  return active;
}

/** Checks the text when the user stops typing. The result of an older text is never returned. */
export function useCheck(text: string, revision: number): Loaded<CheckResult> {
  const [checked, setChecked] = useState<Loaded<CheckResult> & { text?: string; revision?: number }>({});
  useEffect(() => {
    let current = true;
    let timer = 0;
    const finish = (result: Loaded<CheckResult>) => {
      if (current) {
        setChecked({ text, revision, ...result });
        timer = result.error ? setTimeout(check, 10 * CHECK_AFTER_MS) : 0;
      }
    };
    const check = () => {
      post("config/check", { xml: text }).then(
        (data) => finish({ data }),
        (error: unknown) => finish({ error: errorText(error) }),
      );
    };
    timer = setTimeout(check, CHECK_AFTER_MS);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [text, revision]);
  return checked.text === text && checked.revision === revision ? checked : {};
}

/** Throws the errors that the new text has and the old text does not have, so that the user can correct them in the form. */
export async function refuseNewErrors(oldText: string, newText: string): Promise<void> {
  const errorsOf = async (xml: string) =>
    (await post("config/check", { xml })).problems.filter(({ severity }) => severity === "error");
  const errors = await errorsOf(newText);
  if (errors.length && (await errorsOf(oldText)).length === 0) {
    throw new Error(
      errors
        .slice(0, MAX_ERRORS)
        .map(({ message }) => message)
        .join("\n"),
    );
  }
}

export function download(name: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/xml" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
