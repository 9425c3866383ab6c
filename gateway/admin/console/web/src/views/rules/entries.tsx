// Changing one rule or sink where it stands in the rule files, and activating that. The rest of each file stays as it is.
import { type Refusal, request } from "../../hub/request";
import { count } from "../../text/format";
import { type Path, type Span, isObject, parse, textOf, withText } from "../../text/json";
import { type Question, Notice, confirming, objectOf } from "../../ui";
import { activateBy } from "./activation";
import { Diff } from "./diff";
import { check, draft } from "./draft";
import {
  type Canary,
  type Diagnostic,
  type RuleFile,
  type RuleSets,
  CANARY_PATH,
  FOLDER_ENDS,
  activeFiles,
} from "./model";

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

/** For a form that began with `before`: it must not undo what somebody has done to the entry since. */
export const insteadOf = (before: string | undefined, text?: string) => (now?: string) => {
  if (now !== before) throw new Error("Somebody has changed this since you opened it. Copy your edits, and reload.");
  return text;
};

const failure = (errors: Diagnostic[]) =>
  new Error(
    errors
      .slice(0, 3)
      .map(({ message }) => message)
      .join("; "),
  );

/** Activates a version with the change. If that has effects beyond the entry, it returns a question instead. */
export async function activateEntry(change: EntryChange): Promise<string | Question> {
  const { kind, name, edit, comment, done, ends } = change;
  if (draft.value) throw new Error("You have edited the rule files. Activate or discard that first, under Edit.");
  const [sets, canary] = await Promise.all([
    request<RuleSets>("GET", "/v1/rules"),
    request<Canary>("GET", CANARY_PATH),
  ]);
  // A version without those files would end their rules.
  if (sets.evaluated?.files_withheld) throw new Error(sets.evaluated.files_withheld);
  const before = activeFiles(sets);
  const old = findEntry(before, kind, name);
  if (name && !old) throw new Error(`${name} is no longer in the rules in force.`);
  const files = withEntry(before, old, edit(entryText(old)));
  if (sets.active && files.length === before.length && files.every(({ text }, at) => text === before[at]?.text)) {
    done?.();
    return "Nothing has changed.";
  }
  const { errors, tests } = await check(files);
  if (errors.length) throw failure(errors);
  async function put(path: string) {
    const outcome = await activateBy("PUT", path, { files, comment, base: sets.active }).catch((problem: Refusal) => {
      const { errors } = problem.body as { errors?: Diagnostic[] };
      throw errors?.length ? failure(errors) : problem;
    });
    done?.();
    return outcome;
  }
  // A first version can also bring retentions into force, or end the rules of other nodes' folders.
  const run = () => (ends && sets.active ? put("/v1/rules?confirm=true") : confirming("/v1/rules", put));
  const warnings = [
    !sets.active && FOLDER_ENDS,
    canary.state === "running" && canary.base === sets.active && `This ends the canary of version ${canary.version}.`,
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
