// The XML editor, which marks each problem on its line.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { xml } from "@codemirror/lang-xml";
import { HighlightStyle, indentOnInput, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { searchKeymap } from "@codemirror/search";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Problem } from "../../api/console-types";

const COLOURS = HighlightStyle.define([
  { tag: [tags.tagName, tags.angleBracket], color: "var(--accent)" },
  { tag: tags.attributeName, color: "var(--violet)" },
  { tag: tags.attributeValue, color: "var(--good)" },
  { tag: [tags.comment, tags.processingInstruction], color: "var(--muted)" },
]);

const THEME = EditorView.theme({
  "&": { height: "100%", fontSize: "13px" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--monospace)", lineHeight: "1.6" },
  "& .cm-content": { caretColor: "var(--text)" },
  "& .cm-gutters, & .cm-panels, & .cm-tooltip": { background: "var(--sunken)", color: "var(--muted)", borderColor: "var(--line)" },
  "& .cm-button, & .cm-textfield": { background: "var(--surface)", color: "var(--text)" },
});

function createView(parent: HTMLElement, text: string, onChange: (text: string) => void): EditorView {
  return new EditorView({
    parent,
    doc: text,
    extensions: [
      EditorView.cspNonce.of(document.querySelector<HTMLMetaElement>("meta[name=csp-nonce]")?.content ?? ""),
      EditorView.contentAttributes.of({ "aria-label": "Configuration as XML", tabindex: "0" }),
      EditorView.updateListener.of((update) => {
        if (update.docChanged) {
          onChange(update.state.doc.toString());
        }
      }),
      EditorView.lineWrapping,
      lineNumbers(),
      lintGutter(),
      highlightSpecialChars(),
      history(),
      indentOnInput(),
      xml(),
      syntaxHighlighting(COLOURS),
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
      THEME,
    ],
  });
}

function lineOf(view: EditorView, number: number) {
  return view.state.doc.line(Math.min(Math.max(number, 1), view.state.doc.lines));
}

/** Replaces the text, and shows the first place that differs. */
function replaceText(view: EditorView, text: string): void {
  const old = view.state.doc.toString();
  if (old !== text) {
    let from = 0;
    while (from < old.length && old[from] === text[from]) {
      from += 1;
    }
    const effects = EditorView.scrollIntoView(from, { y: "nearest", yMargin: 80 });
    view.dispatch({ changes: { from, to: old.length, insert: text.slice(from) }, selection: { anchor: from }, effects });
  }
}

interface Props {
  text: string;
  /** Undefined while the text is being checked. */
  problems: Problem[] | undefined;
  /** The cursor moves to the line of this problem. */
  shown: Problem | null;
  onChange: (text: string) => void;
}

export function Editor({ text, problems, shown, onChange }: Props) {
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const initial = useRef(text);
  useLayoutEffect(() => {
    view.current = parent.current && createView(parent.current, initial.current, onChange);
    return () => view.current?.destroy();
  }, [onChange]);
  useLayoutEffect(() => {
    if (view.current) {
      replaceText(view.current, text);
    }
  }, [text]);
  useLayoutEffect(() => {
    const editor = view.current;
    if (editor && problems) {
      const marks = problems.map(({ line: number, severity, message }) => {
        const line = lineOf(editor, number);
        return { from: line.to - line.text.trimStart().length, to: line.to, severity, message };
      });
      editor.dispatch(setDiagnostics(editor.state, marks));
    }
  }, [problems]);
  useLayoutEffect(() => {
    if (view.current && shown) {
      view.current.dispatch({ selection: { anchor: lineOf(view.current, shown.line).from }, scrollIntoView: true });
      view.current.focus();
    }
  }, [shown]);
  return <div ref={parent} class="editor" />;
}
