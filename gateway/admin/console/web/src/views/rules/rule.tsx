// The form of one rule, beside the trials of what it holds.
import { useMemo, useState } from "preact/hooks";
import { useRead } from "../../hub/hooks";
import { messageOf } from "../../hub/request";
import { goOn, withQuery } from "../../route";
import { useStore } from "../../store";
import { placeOf, pretty, spanAt } from "../../text/json";
import {
  type Question,
  type Values,
  Action,
  Bound,
  Card,
  Document,
  Form,
  Message,
  More,
  Notice,
  Switch,
} from "../../ui";
import { Loaded, show, useDocument } from "../../ui";
import { Code, useChecked } from "../../ui/code";
import { type SinkKinds, KINDS_PATH } from "../sinks/kinds";
import { type Known, Actions } from "./actions";
import { check } from "./draft";
import { Findings } from "./edit";
import { note, typed } from "./edits";
import { type Entry, activateEntry, checkedEntry, entriesOf, entryText, findEntry } from "./entries";
import { insteadOf, withEntry } from "./entries";
import { inFormWords } from "./labels";
import { type Diagnostic, type RuleFile, type RuleSets, activeFiles, withheld } from "./model";
import { EXAMPLE_SQL } from "./query";
import { Trial } from "./trial";

const forget = (id = "") => note(typed, { name: id });

function newRule(files: RuleFile[]): string {
  const ids = entriesOf(files, "id").map(({ name }) => name);
  let number = 1;
  while (ids.includes(`rule-${number}`)) ++number;
  const actions = [{ queue: { name: "too-hot" } }];
  return pretty({ id: `rule-${number}`, sql_version: 2, sql: EXAMPLE_SQL.trim(), actions });
}

/** Where in the rule's SQL a fault of its file is, if it is there. */
function placeInSql({ file, span }: Entry, fault: Diagnostic): Diagnostic | [] {
  const sql = spanAt(span, ["sql"]);
  if (!sql || fault.file !== file.name) return [];
  const start = placeOf(file.text, sql.from + 1);
  const letters = [...file.text.slice(sql.from + 1, sql.to - 1)];
  const count = fault.column - start.column;
  if (fault.line !== start.line || count < 0 || count > letters.length) return [];
  const before = letters
    .slice(0, count)
    .join("")
    .replace(/\\(u....|.)/g, (_, escaped) => (escaped === "n" ? "\n" : " "));
  return { ...fault, ...placeOf(before, before.length) };
}

function RuleFields({ faults, known }: { faults: Diagnostic[]; known: Known }) {
  const { get, set } = useDocument();
  const enabled = get(["enabled"]) !== false;
  return (
    <>
      <Bound at={["id"]} label="Name" required />
      <Bound at={["description"]} label="Description" />
      <div class="beside">
        <Switch label="Enabled" labelled on={enabled} flip={() => set(["enabled"], enabled ? false : undefined)} />
      </div>
      <fieldset>
        <legend>SQL</legend>
        <Code
          text={String(get(["sql"]) ?? "")}
          label="SQL"
          language="sql"
          faults={faults}
          onChange={(sql) => set(["sql"], sql)}
        />
        <Notice tone="bad">{faults[0] && <Message of={faults[0].message} />}</Notice>
      </fieldset>
      <Actions list="actions" label="Actions" noun="action" known={known} />
      <More label="When the rule fails" keys={["error_actions"]}>
        <Actions list="error_actions" label="Error actions" noun="error action" known={known} />
      </More>
    </>
  );
}

/** The files as they would be, and the rule in them. */
function preview(stored: RuleFile[], old: Entry | undefined, document: string) {
  try {
    const { name, text } = checkedEntry(document, "id");
    const files = withEntry(stored, old, text);
    return { files, name, entry: findEntry(files, "id", name) };
  } catch (problem) {
    return { files: stored, problem: messageOf(problem) };
  }
}

/** Without `id`, a new one. */
export function Rule({ sets, id }: { sets: RuleSets; id?: string }) {
  const stored = useMemo(() => activeFiles(sets), [sets]);
  const old = useMemo(() => findEntry(stored, "id", id), [stored]);
  const sinks = useMemo(() => entriesOf(stored, "sink"), [stored]);
  const kinds = useRead<SinkKinds>(KINDS_PATH);
  const [discards, setDiscards] = useState(0);
  const edits = useStore(typed).find(({ name }) => name === (id ?? ""));
  const before = edits ? edits.before : entryText(old);
  const text = edits?.text ?? before ?? newRule(stored);
  const { files, name, entry, problem } = useMemo(() => preview(stored, old, text), [stored, text]);
  const { data, error } = useChecked(files, check);
  if (withheld(sets)) return <Notice tone="warn">{withheld(sets)}</Notice>;
  if (id && !old && !edits) return <p class="empty">No rule in force has this name.</p>;
  if (!kinds.data) return <Loaded from={kinds}>{() => null}</Loaded>;
  const known = { sinks, kinds: kinds.data.kinds };

  function done() {
    forget(id);
    goOn("#/rules");
  }
  async function save({ document }: Values) {
    const rule = checkedEntry(document, "id");
    const comment = `${id ? "Change" : "Add"} the rule ${rule.name}`;
    show(await activateEntry({ kind: "id", name: id, edit: insteadOf(before, rule.text), comment, done }));
  }
  const remove = (): Question => ({
    title: `Delete the rule ${id}?`,
    body: "It ends on all nodes. The versions before this one still have it.",
    run: () =>
      activateEntry({
        kind: "id",
        name: id,
        edit: insteadOf(entryText(old)),
        comment: `Delete the rule ${id}`,
        done,
        ends: true,
      }),
  });
  const discard = (): Question => ({
    title: "Discard your edits?",
    async run() {
      forget(id);
      setDiscards(discards + 1);
      return "";
    },
  });
  const line = old && placeOf(old.file.text, old.span.from).line;
  const parts = (
    <>
      <Notice tone="bad">
        {before !== entryText(old) &&
          `Somebody has ${old ? "changed" : "deleted"} this rule since you began to edit it.`}
      </Notice>
      <Document
        key={[before, discards].join()}
        text={text}
        onChange={(next) => note(typed, { name: id ?? "", before, text: next })}
      >
        <RuleFields known={known} faults={(entry && data?.errors.flatMap((one) => placeInSql(entry, one))) ?? []} />
      </Document>
      {data && !problem ? (
        <Findings of={{ ...data, errors: data.errors.map((fault) => inFormWords(files, fault)) }} />
      ) : (
        <Notice tone={error && "bad"}>{error?.message ?? (problem ? "Not checked yet." : "Checking…")}</Notice>
      )}
    </>
  );
  return (
    <div class="workbench">
      <Card
        title={id ? `Rule ${id}` : "New rule"}
        actions={
          old && (
            <>
              <a href={withQuery("#/rules/edit", { file: old.file.name, line })}>Open its file</a>
              <Action label="Delete" look="danger" ask={remove} />
            </>
          )
        }
      >
        <Form parts={parts} submit="Save and activate" run={save}>
          {edits && <Action label="Discard" look="danger" ask={discard} />}
        </Form>
      </Card>
      <Trial rules={{ files, only: name ?? "" }} />
    </div>
  );
}
