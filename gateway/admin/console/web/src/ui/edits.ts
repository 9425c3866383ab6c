// What a person has typed into a form and not yet sent. It is kept in the tab's session storage, so that the form has
// it again after a reload. Whatever may be a secret is left out.
import { createContext } from "preact";
import { session } from "../hub/session";
import { storage } from "./storage";

/** By the names of the fields. A text is restored only over the value that it was an edit of. */
type Entries = Map<string, [before: string, text: string]>;

const SECRET_NAME = /secret|passw|token|psk/i;
const SECRET_MEMBER = /(secret|passw|token|psk|key|header|credential|authorization|signature)[\w-]*"?\s*[:=]/i;
// The user, the path and the query of a webhook's URL are often its secret.
const SECRET_URL = /:\/\/(?![\w.-]*(:\d*)?\/?("|$))/;

const maybeSecret = (text: string) => SECRET_MEMBER.test(text) || SECRET_URL.test(text) || text.includes("PRIVATE KEY");

export class Edits {
  private readonly key: string;
  private readonly found: Entries;
  private readonly kept: Entries;
  private readonly edited = new Set<string>();

  /**
   * `form` names the form within its view. `onRestore` is called when a field gets an earlier edit, and `onOvertaken`
   * with an edit that it does not get, because its value has changed since.
   */
  constructor(
    form: string,
    private readonly onRestore?: () => void,
    private readonly onOvertaken?: (text: string) => void,
  ) {
    this.key = `causeway-edits ${session.value?.who} ${location.hash.split("?")[0]} ${form}`;
    this.found = new Map(JSON.parse(storage("session")?.getItem(this.key) ?? "[]"));
    this.kept = new Map(this.found);
  }

  /** Whether any field differs from what it began with. */
  get any(): boolean {
    return this.edited.size > 0;
  }

  /** Returns the earlier edit of a field that begins with `before`, if there is one. */
  restore(name: string, before: string): string | undefined {
    const [base, text] = this.found.get(name) ?? [];
    if (base !== before) {
      if (text && text !== before) this.onOvertaken?.(text);
      return undefined;
    }
    this.edited.add(name);
    this.onRestore?.();
    return text;
  }

  note(name: string, before: string, text: string, secret = false): void {
    if (text === before) this.edited.delete(name);
    else this.edited.add(name);
    if (text === before || secret || SECRET_NAME.test(name) || [before, text].some(maybeSecret)) this.kept.delete(name);
    else this.kept.set(name, [before, text]);
    try {
      storage("session")?.setItem(this.key, JSON.stringify([...this.kept]));
    } catch {
      this.forget(); // The storage is full, and an older edit must not come back.
    }
  }

  forget(): void {
    storage("session")?.removeItem(this.key);
  }
}

/** The fields below a provider keep their edits there. */
export const KeptEdits = createContext<Edits | null>(null);
