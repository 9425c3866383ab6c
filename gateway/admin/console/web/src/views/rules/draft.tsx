// Edited rule files, until they are activated. They may hold secrets, so they are kept only in the page's memory.
import { unsaved } from "../../hub/failover";
import { change, request } from "../../hub/request";
import { go } from "../../route";
import { Store } from "../../store";
import { count } from "../../text/format";
import { type Field, type Question, Facts, Notice, confirming, numberOf } from "../../ui";
import { activateBy } from "./activation";
import { Diff } from "./diff";
import { type Canary, type Check, type RuleFile, type RuleSets, CANARY_PATH, FOLDER_ENDS, activeFiles } from "./model";

interface Draft {
  /** The version that was active at the first edit. */
  base: number;
  files: RuleFile[];
}

export const draft = new Store<Draft | null>(null);

/** What was typed into the forms of rules, by their ids, and the text that each began as. */
export const typed = new Store(new Map<string | undefined, { before?: string; text: string }>());
for (const store of [typed, draft]) store.listen(() => unsaved.set(typed.value.size > 0 || draft.value !== null));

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
  { name: "for_s", label: "For at least, in seconds", type: "number", value: "300" },
  { name: "min_messages", label: "And at least, in messages", type: "number", value: "100" },
  { name: "manual", label: "I promote or withdraw it myself", type: "checkbox" },
  COMMENT,
];

const FAULTY: Question = { title: "The rules have errors", body: "Mend what is listed under the text first." };

/** The hub as it is now, and what the draft would change in it. No `changes`: the draft has errors. */
async function examine({ base, files }: Draft) {
  const [now, canary, { errors, changes, tests }] = await Promise.all([
    request<RuleSets>("GET", "/v1/rules"),
    request<Canary>("GET", CANARY_PATH),
    check(files),
  ]);
  const tried = canary.state === "running" && canary.base === now.active ? canary.version : 0;
  const body = (
    <>
      <Notice tone="bad">
        {now.active !== base &&
          `Somebody has activated version ${now.active} since you began. You would undo their changes, as shown below.`}
      </Notice>
      <Notice tone="warn">{!now.active && FOLDER_ENDS}</Notice>
      <Notice tone="warn">{!!tried && `This ends the canary of version ${tried}.`}</Notice>
      <Notice tone="warn">{!!tests?.failed && `${count(tests.failed, "test")} in the files failed.`}</Notice>
      <Facts
        of={{
          Added: changes?.added.join(", "),
          Changed: changes?.changed.join(", "),
          Removed: changes?.removed.join(", "),
        }}
      />
      <Diff before={activeFiles(now)} after={files} />
    </>
  );
  return { active: now.active, tried, changes: !errors.length && body };
}

function leave(outcome: string): string {
  draft.set(null);
  go("#/rules");
  return outcome;
}

export async function review(edited: Draft): Promise<Question> {
  const { active, changes } = await examine(edited);
  if (!changes) return FAULTY;
  return {
    title: "Activate these changes on all nodes?",
    submit: "Activate",
    wide: true,
    body: changes,
    fields: [COMMENT],
    run: ({ comment }) =>
      confirming("/v1/rules", async (path) =>
        leave(await activateBy("PUT", path, { files: edited.files, comment, base: active })),
      ),
  };
}

export async function reviewCanary(edited: Draft): Promise<Question> {
  const { active, tried, changes } = await examine(edited);
  if (!changes) return FAULTY;
  if (tried) return { title: `Version ${tried} is being tried`, body: "Promote or withdraw it first, under In force." };
  return {
    title: "Try these changes on a share of the clients?",
    submit: "Start the canary",
    wide: true,
    body: (
      <>
        <p>
          Their messages really take the new rules, and the others stay with{" "}
          {active ? `version ${active}` : "the rules of rules_dir"}. The hub compares both. It withdraws the canary if a
          rule fails more often or no longer fires, and otherwise activates it for all.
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
          files: edited.files,
          comment,
          base: active,
          canary: { percent, for_s: numberOf(for_s), min_messages: numberOf(min_messages), manual: !!manual },
        });
        return leave(`Version ${canary.version} is tried on ${canary.percent} % of the clients.`);
      });
    },
  };
}
