// Edited rule files, until they are activated. They may hold secrets, so they are kept only in the page's memory.
import { unsaved } from "../../hub/failover";
import { request } from "../../hub/request";
import { go } from "../../route";
import { Store } from "../../store";
import { count } from "../../text/format";
import { type Question, Facts, Notice } from "../../ui";
import { activateBy } from "./activation";
import { Diff } from "./diff";
import { type Check, type RuleFile, type RuleSets, activeFiles } from "./model";

interface Draft {
  /** The version that was active at the first edit. */
  base: number;
  files: RuleFile[];
}

export const draft = new Store<Draft | null>(null);
draft.listen(() => unsaved.set(draft.value !== null));

export const check = (files: RuleFile[]) => request<Check>("POST", "/v1/rules/check", { files });

export async function review({ base, files }: Draft): Promise<Question> {
  const [now, { errors, changes, tests }] = await Promise.all([request<RuleSets>("GET", "/v1/rules"), check(files)]);
  if (errors.length) return { title: "The rules have errors", body: "Mend what is listed under the text first." };
  return {
    title: "Activate these changes on all nodes?",
    submit: "Activate",
    wide: true,
    body: (
      <>
        <Notice tone="bad">
          {now.active !== base &&
            `Somebody has activated version ${now.active} since you began. You would undo their changes, as shown below.`}
        </Notice>
        <Notice tone="warn">{!now.active && "From the first version on, no node reads its rules_dir any more."}</Notice>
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
    ),
    fields: [{ name: "comment", label: "Comment", example: "why, for those who come after you" }],
    async run({ comment }) {
      const outcome = await activateBy("PUT", "/v1/rules", { files, comment, base: now.active });
      draft.set(null);
      go("#/rules");
      return outcome;
    },
  };
}
