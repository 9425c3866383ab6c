import { useMemo, useState } from "preact/hooks";
import type { Place } from "../../editor/editor";
import { here, replace, useRoute } from "../../route";
import { useStore } from "../../store";
import { count, visible } from "../../text/format";
import { type Question, type Tone, Action, Block, Card, Message, Notice } from "../../ui";
import { Code, useChecked } from "../../ui/code";
import { Diff } from "./diff";
import { check, review, reviewCanary } from "./draft";
import { type Edit, conflictsIn, draft, note, textIn, withEdits } from "./edits";
import { type Check, type Diagnostic, type RuleFile, type RuleSets, activeFiles, withheld } from "./model";
import { Trial } from "./trial";

const FINDINGS_MAX = 20;

const exampleFor = (id: string) => `[
  {
    "id": ${JSON.stringify(id)},
    "sql_version": 2,
    "sql": "SELECT payload.temp AS t FROM 'plant/+/up' WHERE payload.temp > 30",
    "actions": [{"queue": {"name": "too-hot"}}]
  }
]
`;

/** Without `show`, the places are left out. */
export function Findings({ of: { errors, hints = [], tests }, show }: { of: Check; show?(place: Diagnostic): void }) {
  const failed = (tests?.results ?? [])
    .filter((test) => !test.passed)
    .map((test) => ({ ...test, column: 1, message: `Test ${test.test} of ${test.rule} fails.` }));
  const list = (tone: Tone, all: (Diagnostic & { difference?: string })[]) =>
    all.slice(0, FINDINGS_MAX).map((one) => (
      <Notice tone={tone}>
        {show && (
          <button class="link" onClick={() => show({ ...one })}>
            {visible(one.file)}:{one.line}:{one.column}
          </button>
        )}{" "}
        <Message of={one.message} />
        {one.difference && <Block text={one.difference.trimEnd()} />}
      </Notice>
    ));
  return (
    <>
      {list("bad", [...errors, ...failed])}
      <Notice tone="good">
        {!errors.length &&
          !failed.length &&
          `No errors.${tests?.passed ? ` ${count(tests.passed, "test")} passed.` : ""}`}
      </Notice>
      {list("warn", hints)}
    </>
  );
}

/** An edit of a file that somebody else has changed too. */
function Conflict({ edit, stored }: { edit: Edit; stored: RuleFile[] }) {
  const { name } = edit;
  const theirs = textIn(stored, name);
  const choose = (whose: string, from?: string, text?: string): Question => ({
    title: `Keep ${whose} ${name}?`,
    wide: true,
    body: <Diff before={withEdits([], [{ name, text: from }])} after={withEdits([], [{ name, text }])} />,
    async run() {
      note(draft, { name, before: theirs, text });
      return "";
    },
  });
  return (
    <Notice tone="bad">
      <div class="stack tight">
        <p>Somebody has changed {visible(name)} since you began to edit it.</p>
        <div class="actions">
          <Action label="Keep theirs" ask={() => choose("their", edit.text, theirs)} />
          <Action label="Keep mine" ask={() => choose("your", theirs, edit.text)} />
        </div>
      </div>
    </Notice>
  );
}

export function Editor({ sets }: { sets: RuleSets }) {
  const { query } = useRoute();
  const edits = useStore(draft);
  const stored = activeFiles(sets);
  const files = useMemo(() => withEdits(stored, edits), [JSON.stringify(stored), edits]);
  const file = files.find(({ name }) => name === query.file) ?? files[0];
  const checked = useChecked(files, check);
  const [cursor, setCursor] = useState(
    Number(query.line) ? { line: Number(query.line), column: Number(query.column) || 1 } : undefined,
  );
  const [discards, setDiscards] = useState(0);

  if (withheld(sets)) return <Notice tone="warn">{withheld(sets)}</Notice>;

  const began = (name: string) => (edits.find((edit) => edit.name === name) ?? { before: textIn(stored, name) }).before;
  const write = (name: string, text?: string) => note(draft, { name, before: began(name), text });
  function open(name: string, place?: Place) {
    replace(here({ file: name, line: "", column: "" }));
    setCursor(place);
  }
  const add = (): Question => ({
    title: "New rule file",
    submit: "Add",
    fields: [{ name: "given", label: "Name", example: "heat.json", required: true, trim: true }],
    async run({ given = "" }) {
      const stem = given.replace(/\.json$/, "");
      const name = `${stem}.json`;
      if (files.some((one) => one.name === name)) throw new Error("A file has this name already.");
      write(name, exampleFor(stem));
      open(name);
      return "";
    },
  });
  const remove = (name: string): Question => ({
    title: `Remove ${name}?`,
    body: "Its rules stay in force until you activate the change.",
    async run() {
      write(name);
      return "";
    },
  });
  const discard = (): Question => ({
    title: "Discard your edits?",
    body: "The editor goes back to the rules in force.",
    async run() {
      draft.set([]);
      setDiscards(discards + 1);
      return "";
    },
  });

  return (
    <div class="workbench">
      <Card
        title="Files"
        actions={
          edits.length > 0 && (
            <>
              <Action label="Discard" look="danger" ask={discard} />
              <Action label="Try on a share of clients" ask={() => reviewCanary(edits)} />
              <Action label="Review and activate" look="primary" ask={() => review(edits)} />
            </>
          )
        }
      >
        {conflictsIn(stored, edits).map((edit) => (
          <Conflict edit={edit} stored={stored} />
        ))}
        <div class="actions">
          {file && (
            <select aria-label="File" value={file.name} onChange={(event) => open(event.currentTarget.value)}>
              {files.map(({ name }) => (
                <option value={name}>{visible(name, 40)}</option>
              ))}
            </select>
          )}
          <Action label="New file" ask={add} />
          {file && files.length > 1 && <Action label="Remove file" ask={() => remove(file.name)} />}
        </div>
        {file ? (
          <>
            <Code
              key={[file.name, began(file.name), discards].join()}
              text={file.text}
              label="Rule file"
              language="json"
              cursor={cursor}
              faults={checked.data?.errors.filter((one) => one.file === file.name) ?? []}
              onChange={(text) => write(file.name, text)}
            />
            {checked.data ? (
              <Findings of={checked.data} show={(place) => open(place.file, place)} />
            ) : (
              <Notice tone={checked.error && "bad"}>{checked.error?.message ?? "Checking…"}</Notice>
            )}
          </>
        ) : (
          <p class="empty">Add a file. It begins with an example that you can try at once.</p>
        )}
      </Card>
      {file && <Trial rules={{ files }} />}
    </div>
  );
}
