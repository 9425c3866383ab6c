import { useMemo, useState } from "preact/hooks";
import type { Place } from "../../editor/editor";
import { here, replace, useRoute } from "../../route";
import { useStore } from "../../store";
import { count, visible } from "../../text/format";
import { type Question, type Tone, Action, Card, Message, Notice } from "../../ui";
import { Code, useChecked } from "../../ui/code";
import { check, draft, review, reviewCanary } from "./draft";
import { type Check, type Diagnostic, type RuleFile, type RuleSets, activeFiles } from "./model";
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
    .map((test) => ({ ...test, column: 1, message: `Test ${test.test} of ${test.rule} fails: ${test.difference}` }));
  const list = (tone: Tone, all: Diagnostic[]) =>
    all.slice(0, FINDINGS_MAX).map((one) => (
      <Notice tone={tone}>
        {show && (
          <button class="link" onClick={() => show({ ...one })}>
            {visible(one.file)}:{one.line}:{one.column}
          </button>
        )}{" "}
        <Message of={one.message} />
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

export function Edit({ sets }: { sets: RuleSets }) {
  const { query } = useRoute();
  const edited = useStore(draft);
  const stored = useMemo(() => activeFiles(sets), [sets]);
  const files = edited?.files ?? stored;
  const base = edited?.base ?? sets.active;
  const file = files.find(({ name }) => name === query.file) ?? files[0];
  const checked = useChecked(files, check);
  const [cursor, setCursor] = useState(
    Number(query.line) ? { line: Number(query.line), column: Number(query.column) || 1 } : undefined,
  );
  const [discards, setDiscards] = useState(0);

  const setFiles = (next: RuleFile[]) => draft.set({ base, files: next });
  function open(name: string, place?: Place) {
    replace(here({ file: name, line: "", column: "" }));
    setCursor(place);
  }
  const add = (): Question => ({
    title: "New rule file",
    submit: "Add",
    fields: [{ name: "given", label: "Name", example: "heat.json", required: true }],
    async run({ given = "" }) {
      const stem = given.replace(/\.json$/, "");
      const name = `${stem}.json`;
      if (files.some((one) => one.name === name)) throw new Error("A file has this name already.");
      setFiles([...files, { name, text: exampleFor(stem) }]);
      open(name);
      return "";
    },
  });
  const remove = (): Question => ({
    title: `Remove ${file?.name}?`,
    body: "Its rules stay in force until you activate the change.",
    async run() {
      setFiles(files.filter((one) => one.name !== file?.name));
      return "";
    },
  });
  const discard = (): Question => ({
    title: "Discard your edits?",
    body: "The editor goes back to the rules in force.",
    async run() {
      draft.set(null);
      setDiscards(discards + 1);
      return "";
    },
  });

  return (
    <div class="workbench">
      <Card
        title="Files"
        actions={
          edited && (
            <>
              <Action label="Discard" look="danger" ask={discard} />
              <Action label="Try on a share of clients" ask={() => reviewCanary(edited)} />
              <Action label="Review and activate" look="primary" ask={() => review(edited)} />
            </>
          )
        }
      >
        <Notice tone="warn">{sets.evaluated?.files_withheld}</Notice>
        <div class="actions">
          {file && (
            <select aria-label="File" value={file.name} onChange={(event) => open(event.currentTarget.value)}>
              {files.map(({ name }) => (
                <option value={name}>{visible(name, 40)}</option>
              ))}
            </select>
          )}
          <Action label="New file" ask={add} />
          {files.length > 1 && <Action label="Remove file" ask={remove} />}
        </div>
        {file ? (
          <>
            <Code
              key={[file.name, base, discards].join()}
              text={file.text}
              label="Rule file"
              language="json"
              cursor={cursor}
              faults={checked.data?.errors.filter((one) => one.file === file.name) ?? []}
              onChange={(text) => setFiles(files.map((one) => (one === file ? { name: one.name, text } : one)))}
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
