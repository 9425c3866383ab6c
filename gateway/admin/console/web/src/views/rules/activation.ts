// Reading the rules in force, and changing them without undoing what somebody else has done meanwhile.
import { useEffect } from "preact/hooks";
import { useRead, useWatch } from "../../hub/hooks";
import { refresh, request, unseenChange } from "../../hub/request";
import { type RuleFile, type RuleSets, activeFiles, withheld } from "./model";

const BRIEF_PATH = "/v1/rules?brief=true";

export const readRuleSets = () => request<RuleSets>("GET", "/v1/rules");

/** The whole answer is too large to watch, so it is read again whenever the brief one differs from it. */
export function useRuleSets() {
  const answer = useRead<RuleSets>("/v1/rules");
  const [shown, current] = [answer, useWatch<RuleSets>(BRIEF_PATH)].map(
    ({ data }) => data && JSON.stringify([data.active, data.canary, data.nodes]),
  );
  useEffect(() => {
    if (shown && current && shown !== current) refresh();
  }, [shown, current]);
  return answer;
}

/** Throws if the files are withheld, because a version without them would end all their rules and sinks. */
export function editableFiles(sets: RuleSets): RuleFile[] {
  const why = withheld(sets);
  if (why) throw new Error(why);
  return activeFiles(sets);
}

/** The body of a PUT with what `edit` makes of the files that are in force now. It ends only the canary of `seen`. */
export async function versionBy(edit: (files: RuleFile[]) => RuleFile[], seen: RuleSets) {
  const now = await readRuleSets();
  return { files: edit(editableFiles(now)), base: now.active, base_canary: seen.canary };
}

const nameOf = (version: number) => (version ? `Version ${version}` : "The folder rules_dir");

/** A request that activates a version. It waits until the nodes run that, so that the views do not show the old one. */
export async function activateBy(method: string, path: string, body: object): Promise<string> {
  try {
    const { active } = await unseenChange<{ active: number }>(method, path, body);
    let now;
    for (let pauseMs = 200; pauseMs < 5000; pauseMs *= 2) {
      await new Promise((done) => setTimeout(done, pauseMs));
      now = await request<RuleSets>("GET", BRIEF_PATH).catch(() => null);
      if (now?.active === active && now.nodes.every((node) => node.active === active || node.set === null))
        return `${nameOf(active)} is active.`;
    }
    return now && now.active !== active
      ? `${nameOf(active)} was activated, but somebody has replaced it already.`
      : `${nameOf(active)} is active, but not every node runs it yet.`;
  } finally {
    refresh();
  }
}
