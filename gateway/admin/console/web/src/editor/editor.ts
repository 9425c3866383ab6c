// CodeMirror for rule files and queries. It is a bundle of its own, which is fetched when an editor is first shown.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { Compartment, EditorState } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { highlighting } from "./highlighting";

/** Both count from 1, and the column counts characters. */
export interface Place {
  line: number;
  column: number;
}

export interface Editor {
  underline(places: Place[]): void;
  jump(place: Place): void;
  destroy(): void;
}

export interface Options {
  text: string;
  label: string;
  language: "json" | "sql";
  onChange(text: string): void;
}

const look = EditorView.theme({
  "&": { maxHeight: "60vh", fontSize: "0.8125rem" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.55" },
  ".cm-content": { minHeight: "var(--editor-height, 14rem)", caretColor: "var(--text) !important" },
  ".cm-gutters": { background: "var(--sunken)", color: "var(--muted)", border: "0" },
  ".cm-gutter": { minHeight: "var(--editor-height, 14rem)" },
  ".key": { color: "var(--accent)" },
  ".string": { color: "var(--good)" },
  ".literal": { color: "var(--warn)" },
  ".keyword": { color: "var(--second)", fontWeight: "600" },
  ".comment": { color: "var(--muted)" },
  ".fault": { textDecoration: "underline wavy var(--bad)", background: "var(--bad-ground)" },
});

export function mount(host: HTMLElement, { text, label, language, onChange }: Options): Editor {
  // In a shadow root CodeMirror constructs its style sheet. Elsewhere it would add a <style>, which the CSP forbids.
  const root = host.attachShadow({ mode: "open" });
  const faults = new Compartment();
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      look,
      lineNumbers(),
      history(),
      highlightSpecialChars(),
      highlighting(language),
      faults.of([]),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
      EditorState.transactionExtender.of((change) => (change.docChanged ? { effects: faults.reconfigure([]) } : null)),
      EditorView.updateListener.of((update) => update.docChanged && onChange(update.state.doc.toString())),
    ],
  });
  function offsetOf({ line, column }: Place): number {
    const found = view.state.doc.line(Math.max(1, Math.min(line, view.state.doc.lines)));
    return found.from + [...found.text].slice(0, column - 1).join("").length;
  }
  function markAt(place: Place) {
    const from = Math.min(offsetOf(place), view.state.doc.length - 1);
    return from < 0
      ? []
      : Decoration.mark({ class: "fault" }).range(from, Math.max(from + 1, view.state.wordAt(from)?.to ?? 0));
  }
  return {
    underline: (places) =>
      view.dispatch({
        effects: faults.reconfigure(EditorView.decorations.of(Decoration.set(places.flatMap(markAt), true))),
      }),
    jump(place) {
      view.dispatch({ selection: { anchor: offsetOf(place) }, scrollIntoView: true });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}
