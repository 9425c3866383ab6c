// Checking and reviewing edited rule files, and activating them.
import { change, refresh, request } from "../../hub/request";
import { goOn } from "../../route";
import { count } from "../../text/format";
import { type Field, type Question, Facts, Notice, confirming, numberOf } from "../../ui";
import { activateBy, editableFiles, readRuleSets, versionBy } from "./activation";
import { Diff } from "./diff";
import { type Edit, conflictsIn, draft, namesIn, withEdits } from "./edits";
import { type Canary, type Check, type RuleFile, FOLDER_ENDS } from "./model";

/** The tests of a rule that is switched off cannot pass, and are left out. */
export async function check(files: RuleFile[]): Promise<Check> {
  const { tests, ...rest } = await request<Check>("POST", "/v1/rules/check", { files });
  const results = tests?.results.filter(({ difference }) => !difference.startsWith("the rule is disabled")) ?? [];
  const skipped = (tests?.results.length ?? 0) - results.length;
  return { ...rest, tests: tests && { passed: tests.passed, failed: tests.failed - skipped, results } };
}

const COMMENT: Field = { name: "comment", label: "Comment", example: "why, for those who come after you" };

const CANARY_FIELDS: Field[] = [
  { name: "percent", label: "Share in percent", value: "5", hint: "From 0.01 to 100.", required: true },
  { name: "for_s", apiKey: "canary.for_s", label: "For at least, in seconds", type: "number", value: "300" },
  {
    name: "min_messages",
    apiKey: "canary.min_messages",
    label: "And at least, in messages",
    type: "number",
    value: "100",
  },
  { name: "manual", label: "I promote or withdraw it myself", type: "checkbox" },
  COMMENT,
];

const FAULTY: Question = { title: "The rules have errors", body: "Mend what is listed under the text first." };

/** Lays the edits over the files in force. It throws rather than undo somebody's change to the same file. */
const laidOver = (edits: Edit[]) => (files: RuleFile[]) => {
  const names = namesIn(conflictsIn(files, edits)).join(", ");
  if (!names) return withEdits(files, edits);
  refresh();
  throw new Error(`Somebody has changed ${names} since you began. Choose in the editor whose text is to stay.`);
};

/** The hub as it is now, and what the edits would change in it. No `changes`: the files have errors. */
async function examine(edits: Edit[]) {
  const now = await readRuleSets();
  const before = editableFiles(now);
  const files = laidOver(edits)(before);
  const { errors, changes, tests } = await check(files);
  const body = (
    <>
      <Notice tone="warn">{!now.active && FOLDER_ENDS}</Notice>
      <Notice tone="warn">{!!now.canary && `This ends the canary of version ${now.canary}.`}</Notice>
      <Notice tone="warn">{!!tests?.failed && `${count(tests.failed, "test")} in the files failed.`}</Notice>
      <Facts
        of={{
          Added: changes?.added.join(", "),
          Changed: changes?.changed.join(", "),
          Removed: changes?.removed.join(", "),
        }}
      />
      <Diff before={before} after={files} />
    </>
  );
  return { now, changes: !errors.length && body };
}

function leave(outcome: string): string {
  draft.set([]);
  goOn("#/rules");
  return outcome;
}

export async function review(edits: Edit[]): Promise<Question> {
  const { now, changes } = await examine(edits);
  if (!changes) return FAULTY;
  return {
    title: "Activate these changes on all nodes?",
    submit: "Activate",
    wide: true,
    body: changes,
    fields: [COMMENT],
    run: ({ comment }) =>
      confirming("/v1/rules", async (path) =>
        leave(await activateBy("PUT", path, { ...(await versionBy(laidOver(edits), now)), comment })),
      ),
  };
}

export async function reviewCanary(edits: Edit[]): Promise<Question> {
  const { now, changes } = await examine(edits);
  if (!changes) return FAULTY;
  if (now.canary)
    return { title: `Version ${now.canary} is being tried`, body: "Promote or withdraw it first, under In force." };
  return {
    title: "Try these changes on a share of the clients?",
    submit: "Start the canary",
    wide: true,
    body: (
      <>
        <p>
          Their messages really take the new rules, and the others stay with{" "}
          {now.active ? `version ${now.active}` : "the rules of rules_dir"}. The hub compares both. Unless you decide
          yourself, it withdraws the canary if a rule fails more often or no longer fires, and otherwise activates it
          for all.
        </p>
        {changes}
      </>
    ),
    fields: CANARY_FIELDS,
    async run({ comment, for_s, min_messages, manual, ...given }) {
      const percent = Number(given.percent?.replace(",", ".").replace("%", ""));
      if (!(percent >= 0.01 && percent <= 100)) throw new Error("The share is a number from 0.01 to 100.");
      return confirming("/v1/rules", async (path) => {
        const { canary } = await change<{ canary: Canary }>("PUT", path, {
          ...(await versionBy(laidOver(edits), now)),
          comment,
          canary: { percent, for_s: numberOf(for_s), min_messages: numberOf(min_messages), manual: !!manual },
        });
        return leave(`Version ${canary.version} is tried on ${canary.percent} % of the clients.`);
      });
    },
  };
}
