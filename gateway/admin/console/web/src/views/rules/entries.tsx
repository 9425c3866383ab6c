// Changing one rule or sink where it stands in the rule files, and activating that. The rest of each file stays as it is.
import { type Refusal, refresh } from "../../hub/request";
import { count } from "../../text/format";
import { type Path, type Span, isObject, parse, textOf, withText } from "../../text/json";
import { type Question, Notice, confirming, objectOf } from "../../ui";
import { activateBy, editableFiles, readRuleSets, versionBy } from "./activation";
import { Diff } from "./diff";
import { check } from "./draft";
import { draft, editsBetween } from "./edits";
import { inFormWords } from "./labels";
import { type Diagnostic, type RuleFile, FOLDER_ENDS } from "./model";

/** Takes all that forms create, because the files of a version are limited in number. */
const OWN_FILE = "console.json";

/** The key that names an entry, which also tells its kind. */
export type Kind = "id" | "sink";

export interface Entry {
  name: string;
  file: RuleFile;
  path: Path;
  span: Span;
  value: Record<string, unknown>;
}

export function entriesOf(files: RuleFile[], kind: Kind): Entry[] {
  return files.flatMap((file) => {
    let root;
    try {
      root = parse(file.text);
    } catch {
      return [];
    }
    const listed = Array.isArray(root.value) && root.members?.map(({ key, span }) => ({ path: [key], span }));
    return (listed || [{ path: [], span: root }]).flatMap(({ path, span }) => {
      const { value } = span;
      return isObject(value) && typeof value[kind] === "string" ? { name: value[kind], file, path, span, value } : [];
    });
  });
}

export const findEntry = (files: RuleFile[], kind: Kind, name?: string) =>
  entriesOf(files, kind).find((entry) => entry.name === name);

export const entryText = (entry?: Entry) => entry && textOf(entry.file.text, entry.span);

/** The files with `text` in the place of `old`. Without `old` it is added, and without `text` that is removed. */
export function withEntry(files: RuleFile[], old?: Entry, text?: string): RuleFile[] {
  const file = old?.file ?? files.find(({ name }) => name === OWN_FILE) ?? { name: OWN_FILE, text: "[]\n" };
  let next = file.text;
  if (old) next = withText(next, old.path, old.path.length ? text : (text ?? "[]"));
  else {
    const root = parse(next);
    if (isObject(root.value)) next = withText(withText(next, [], "[]"), [0], textOf(next, root));
    next = withText(next, [parse(next).members?.length ?? 0], text);
  }
  const changed = { name: file.name, text: next };
  if (!files.includes(file)) return [...files, changed];
  const needless = /^\s*\[\s*\]\s*$/.test(next) && files.length > 1;
  return files.flatMap((one) => (one !== file ? one : needless ? [] : changed));
}

/** The text of a form as an entry. A comment behind the object would hide what follows it in the file. */
export function checkedEntry(document = "", kind: Kind): { name: string; text: string } {
  const name = objectOf(document)[kind];
  if (typeof name !== "string") throw new Error(`The JSON needs "${kind}" with a name.`);
  const { from, to } = parse(document);
  if ((document.slice(0, from) + document.slice(to)).trim()) throw new Error("Put comments between { and }.");
  return { name, text: document.trim() };
}

export interface EntryChange {
  kind: Kind;
  /** Of the entry that is there. None: one is added. */
  name?: string;
  /** Its new text out of the one in force. Undefined removes it. */
  edit(text?: string): string | undefined;
  comment: string;
  /** Called once the version is active. */
  done?(): void;
  /** The user has agreed already that the entry, a rule, ends. */
  ends?: boolean;
}

/** An entry is indented anew when it goes into its file. */
const isSame = (one?: string, other?: string) => one?.replace(/\s*\n\s*/g, "\n") === other?.replace(/\s*\n\s*/g, "\n");

/** For a form that began with `before`: it must not undo what somebody has done to the entry since. */
export const insteadOf = (before: string | undefined, text?: string) => (now?: string) => {
  if (isSame(now, before)) return text;
  if (isSame(now, text)) return now;
  throw new Error("Somebody has changed this since you opened it. Copy your edits, discard them, and begin again.");
};

/** The files with the change. They stay as they are if it was made already, as when its answer was lost. */
function withChange(files: RuleFile[], { kind, name, edit }: EntryChange): RuleFile[] {
  const old = findEntry(files, kind, name);
  if (name && !old) throw new Error(`${name} is no longer in the rules in force.`);
  const text = edit(entryText(old));
  const newName = text && String(objectOf(text)[kind]);
  const namesake = newName !== name && findEntry(files, kind, newName);
  if (!namesake) return text === entryText(old) ? files : withEntry(files, old, text);
  if (!old && isSame(entryText(namesake), text)) return files;
  throw new Error(`A ${kind === "id" ? "rule" : "sink"} with the name ${newName} exists already.`);
}

const failure = (errors: Diagnostic[], files: RuleFile[]) =>
  new Error(
    errors
      .slice(0, 3)
      .map((fault) => inFormWords(files, fault).message)
      .join("; "),
  );

/** Activates a version with the change. If that has effects beyond the entry, it returns a question instead. */
export async function activateEntry(change: EntryChange): Promise<string | Question> {
  const { comment, done, ends } = change;
  if (draft.value.length)
    throw new Error("You have edited the rule files. Activate or discard that first, under Edit.");
  const sets = await readRuleSets();
  const before = editableFiles(sets);
  const files = withChange(before, change);
  if (!editsBetween(before, files).length) {
    done?.();
    refresh();
    return "This is in force already.";
  }
  const { errors, tests } = await check(files);
  if (errors.length) throw failure(errors, files);
  async function put(path: string) {
    const version = await versionBy((now) => withChange(now, change), sets);
    const outcome = await activateBy("PUT", path, { ...version, comment }).catch((problem: Refusal) => {
      const { errors } = problem.body as { errors?: Diagnostic[] };
      throw errors?.length ? failure(errors, version.files) : problem;
    });
    done?.();
    return outcome;
  }
  // A first version can also bring retentions into force, or end the rules of other nodes' folders.
  const run = () => (ends && sets.active ? put("/v1/rules?confirm=true") : confirming("/v1/rules", put));
  const warnings = [
    !sets.active && FOLDER_ENDS,
    sets.canary && `This ends the canary of version ${sets.canary}.`,
    tests?.failed && `${count(tests.failed, "test")} in the files failed.`,
  ].filter(Boolean);
  if (!warnings.length) return run();
  return {
    title: "Activate this change on all nodes?",
    submit: "Activate",
    wide: true,
    body: (
      <>
        {warnings.map((text) => (
          <Notice tone="warn">{text}</Notice>
        ))}
        <Diff before={before} after={files} />
      </>
    ),
    run,
  };
}
