import { useEffect } from "preact/hooks";
import { may } from "../../hub/session";
import { decode, useRoute } from "../../route";
import { useStore } from "../../store";
import { Badge, Loaded, View } from "../../ui";
import { useRuleSets } from "./activation";
import { Editor } from "./edit";
import { draft, textIn } from "./edits";
import { Memory } from "./memory";
import { type RuleSets, activeFiles, withheld } from "./model";
import { TryQuery } from "./query";
import { Rule } from "./rule";
import { Status } from "./status";
import { Versions } from "./versions";

export function Rules() {
  const [, tab, rule] = useRoute().parts;
  const answer = useRuleSets();
  const edits = useStore(draft);
  // An edit is in force already if the answer to its activation was lost.
  useEffect(() => {
    const sets = answer.data;
    if (!sets || withheld(sets)) return;
    const pending = edits.filter(({ name, text }) => text !== textIn(activeFiles(sets), name));
    if (pending.length < edits.length) draft.set(pending);
  }, [answer.data]);
  const writes = may("rules");
  if (tab === "state" && rule) {
    const id = decode(rule);
    return <Memory rule={id} sql={answer.data?.evaluated?.rules.find((one) => one.id === id)?.sql} />;
  }
  function content(sets: RuleSets) {
    if (writes && tab === "edit") return <Editor sets={sets} />;
    if (writes && tab === "new") return <Rule sets={sets} />;
    if (writes && tab === "rule" && rule) return <Rule sets={sets} id={decode(rule)} />;
    if (writes && tab === "query") return <TryQuery />;
    return tab === "versions" ? <Versions sets={sets} /> : <Status sets={sets} />;
  }
  return (
    <View
      title="Rules"
      tabs={[
        ["In force", "#/rules"],
        writes && ["Edit", "#/rules/edit"],
        writes && ["Try a query", "#/rules/query"],
        ["Versions", "#/rules/versions"],
      ]}
      actions={
        <>
          {edits.length > 0 && <Badge tone="warn">Your edits are not active yet</Badge>}
          {answer.data && <Badge>{answer.data.active ? `Version ${answer.data.active}` : "From rules_dir"}</Badge>}
          {writes && !tab && (
            <a class="button primary" href="#/rules/new">
              New rule
            </a>
          )}
        </>
      }
    >
      <Loaded from={answer}>{content}</Loaded>
    </View>
  );
}
