// What was edited and is not active yet. It may hold secrets, so only this tab keeps it, until its user signs out.
import { unsaved } from "../../hub/failover";
import { session } from "../../hub/session";
import { Store } from "../../store";
import { storage } from "../../ui/storage";
import type { RuleFile } from "./model";

/** Of one file or rule. Without `before` it is added, and without `text` it is removed. */
export interface Edit {
  name: string;
  /** The text in force at the first edit. */
  before?: string;
  text?: string;
}

/** Edits that outlast a reload of the page. */
function kept(kind: string): Store<Edit[]> {
  const store = new Store<Edit[]>([]);
  const key = () => `${kind} of ${session.value?.who}`;
  function load() {
    if (session.value) store.set(JSON.parse(storage("session")?.getItem(key()) ?? "[]"));
  }
  load();
  session.listen(load);
  store.listen(() => {
    storage("session")?.removeItem(key());
    try {
      if (store.value.length) storage("session")?.setItem(key(), JSON.stringify(store.value));
    } catch {
      // The storage is full. The browser still asks before the page is left.
    }
  });
  return store;
}

/** The edits of files. They lie over the rules in force, whose other files stay current. */
export const draft = kept("rule files");
/** What was typed into the forms of rules, by their ids. That of a new rule has an empty name. */
export const typed = kept("rule forms");

const noteUnsaved = () => unsaved.set(draft.value.length + typed.value.length > 0);
noteUnsaved();
for (const store of [draft, typed]) store.listen(noteUnsaved);

/** Replaces the edit of that name. One that changes nothing is not kept. */
export function note(store: Store<Edit[]>, edit: Edit): void {
  const others = store.value.filter(({ name }) => name !== edit.name);
  store.set(edit.text === edit.before ? others : [...others, edit]);
}

export const textIn = (files: RuleFile[], name: string) => files.find((file) => file.name === name)?.text;

export const namesIn = (...lists: { name: string }[][]) => [...new Set(lists.flat().map(({ name }) => name))];

export const editsBetween = (before: RuleFile[], after: RuleFile[]): Edit[] =>
  namesIn(before, after)
    .map((name) => ({ name, before: textIn(before, name), text: textIn(after, name) }))
    .filter((edit) => edit.before !== edit.text);

export const withEdits = (files: RuleFile[], edits: Edit[]): RuleFile[] =>
  namesIn(files, edits).flatMap((name) => {
    const { text } = edits.find((edit) => edit.name === name) ?? { text: textIn(files, name) };
    return text === undefined ? [] : { name, text };
  });

/** The edits whose files somebody has changed in another way since. */
export const conflictsIn = (files: RuleFile[], edits: Edit[]) =>
  edits.filter(({ name, before, text }) => ![before, text].includes(textIn(files, name)));
