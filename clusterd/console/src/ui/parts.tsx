// Small parts that several screens use.
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useIsLive } from "../state/cluster";
import type { Loaded } from "../state/loading";
import { Boundary } from "./Boundary";
import { clock, TIMESTAMP } from "./format";
import { Icon, type Tone } from "./Icon";
import { State } from "./State";
import { inPlainWords } from "./words";

interface Parent {
  children?: ComponentChildren;
}

export function Card({ title, tools, children }: Parent & { title: string; tools?: ComponentChildren }) {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        {tools}
      </div>
      <Boundary>{children}</Boundary>
    </section>
  );
}

export function Notice({ tone, role, children }: Parent & { tone: Tone; role?: "alert" | "status" }) {
  return (
    <div class={`notice tone-${tone}`} role={role}>
      <Icon name={tone} />
      <div class="notice-text">{children}</div>
    </div>
  );
}

export function ErrorNotice({ error }: { error: string | undefined }) {
  return error ? (
    <Notice tone="bad" role="alert">
      <Prose text={error} />
    </Notice>
  ) : null;
}

/** Marks what follows it as stale, if the data could not be reloaded. Without a connection, the whole page is marked. */
export function StaleNote({ loaded: { error, time } }: { loaded: Loaded<unknown> }) {
  return useIsLive() && error && time ? (
    <p class="stale-note small">
      <State
        tone="warning"
        label={
          <>
            This is stale data from <Time value={time} />.
          </>
        }
      />
    </p>
  ) : null;
}

/** Shows the data when it has arrived. Until then, it shows the error or says that the data is loading. */
export function WhenLoaded<T>({ loaded, children }: { loaded: Loaded<T>; children: (data: T) => ComponentChildren }) {
  if (loaded.data !== undefined) {
    return (
      <>
        <StaleNote loaded={loaded} />
        {children(loaded.data)}
      </>
    );
  }
  return loaded.error ? <ErrorNotice error={loaded.error} /> : <p class="muted loading">Loading…</p>;
}

const QUOTED_COMMAND = /'((?:sudo |clusterctl|systemctl|journalctl)[^']*)'/;
const FINAL_COMMAND = /(?<=: )((?:clusterctl|systemctl) (?:[^.]|\.\S){1,200})(?=\.?$|\. )/;
const BACKQUOTED = /`([^`]+)`/;
const SPECIAL = new RegExp([QUOTED_COMMAND, FINAL_COMMAND, BACKQUOTED, TIMESTAMP].map((each) => each.source).join("|"));
const PIECES_PER_MATCH = 5;

/** Shows a message of the daemon. Commands are set as code, so that they are easy to copy, and times become local times. */
export function Prose({ text }: { text: string }) {
  // Each match yields the text before it, and then one piece for each of the four patterns.
  const show = (piece: string | undefined, index: number) => {
    const pattern = index % PIECES_PER_MATCH;
    if (!piece || pattern === 0) {
      return piece;
    }
    const isTime = pattern === PIECES_PER_MATCH - 1 && !Number.isNaN(Date.parse(piece));
    return isTime ? <Time key={index} value={piece} /> : <code key={index}>{piece}</code>;
  };
  return <>{inPlainWords(text).split(SPECIAL).map(show)}</>;
}

/** The lines that a program has written. A log is scrolled to its end. */
export function Output({ label, text, toEnd }: { label: string; text: string; toEnd?: boolean }) {
  const box = useRef<HTMLPreElement>(null);
  useLayoutEffect(() => {
    if (toEnd) {
      box.current?.scrollTo(0, box.current.scrollHeight);
    }
  }, [text, toEnd]);
  return (
    <pre ref={box} class="output scrolls" tabIndex={0} role="group" aria-label={label}>
      {text.trimEnd()}
    </pre>
  );
}

export function Time({ value }: { value: string | number }) {
  const exact = new Date(value).toISOString();
  return (
    <time dateTime={exact} title={exact}>
      {clock(value)}
    </time>
  );
}

/** Returns the first items of a list, and a button that shows more. Long lists stay fast because only these items are drawn. */
export function useFirst<T>(items: T[], first: number, step = first): [T[], ComponentChildren] {
  const [limit, setLimit] = useState(first);
  const hidden = items.length - limit;
  const button = hidden > 0 && (
    <button type="button" class="quiet more" onClick={() => setLimit(limit + step)}>
      Show more ({hidden.toLocaleString("en")} not shown)
    </button>
  );
  return [items.slice(0, limit), button];
}

export function Tabs({ label, tabs }: { label: string; tabs: { name: string; href: string; current: boolean }[] }) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <a key={tab.href} href={tab.href} aria-current={tab.current ? "page" : undefined}>
          {tab.name}
        </a>
      ))}
    </nav>
  );
}

interface InputProps {
  label: string;
  value: string;
  onChange: (value: string) => void;
}

export function Search({ label, value, onChange }: InputProps) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

/** Each option is a value and its text. */
export function Choice({
  label,
  value,
  onChange,
  options,
  help,
}: InputProps & { options: (readonly [string, string])[]; help?: string }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
      {help && <span class="muted small">{help}</span>}
    </div>
  );
}

interface TextProps extends InputProps {
  help?: ComponentChildren;
  placeholder?: string;
  required?: boolean;
  secret?: boolean;
  suggestions?: string[];
}

export function TextField({ label, value, onChange, help, placeholder, required, secret, suggestions }: TextProps) {
  const id = useId();
  const kind = secret ? { type: "password" as const } : { type: "text" as const, list: suggestions && `${id}-list` };
  return (
    <div class="field">
      <label for={id}>
        {label} {required && <span class="muted">(required)</span>}
      </label>
      <input
        id={id}
        {...kind}
        value={value}
        required={required}
        placeholder={placeholder}
        autocapitalize="none"
        autocomplete={secret ? "new-password" : "off"}
        spellcheck={false}
        aria-describedby={`${id}-help`}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {suggestions && (
        <datalist id={`${id}-list`}>
          {suggestions.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
      <span id={`${id}-help`} class="muted small">
        {help}
      </span>
    </div>
  );
}

/** Tells a user without the administrator's role, before any form is filled in, who can do the job. */
export function NeedsAdministrator({ job }: { job: string }) {
  return (
    <Notice tone="info">
      <p>
        Only an administrator can {job}. Root grants that role with <code>clusterctl console --enable --administrator USER</code>,
        and has it in <code>sudo clusterctl console</code>.
      </p>
    </Notice>
  );
}

export function Checkbox({ label, checked, onChange }: { label: string; checked: boolean; onChange: (checked: boolean) => void }) {
  return (
    <label class="checkbox">
      <input type="checkbox" checked={checked} onChange={(event) => onChange(event.currentTarget.checked)} />
      {label}
    </label>
  );
}

export function ReasonField({ value, onChange }: Omit<InputProps, "label">) {
  return (
    <label class="field">
      <span>
        Reason <span class="muted">(recorded in the history with your name)</span>
      </span>
      <input type="text" value={value} maxLength={200} autofocus onInput={(event) => onChange(event.currentTarget.value)} />
    </label>
  );
}

/** A form that never navigates. */
export function Form({ onSubmit, children }: Parent & { onSubmit: () => void }) {
  const submit = (event: Event) => {
    event.preventDefault();
    onSubmit();
  };
  return (
    <form class="stack" onSubmit={submit}>
      {children}
    </form>
  );
}
