import { useRead } from "../../hub/hooks";
import { may } from "../../hub/session";
import { decode, useRoute } from "../../route";
import { useStore } from "../../store";
import { Badge, Loaded, View } from "../../ui";
import { draft } from "./draft";
import { Edit } from "./edit";
import { Memory } from "./memory";
import type { RuleSets } from "./model";
import { TryQuery } from "./query";
import { Rule } from "./rule";
import { Status } from "./status";
import { Versions } from "./versions";

export function Rules() {
  const [, tab, rule] = useRoute().parts;
  const answer = useRead<RuleSets>("/v1/rules");
  const writes = may("rules");
  if (tab === "state" && rule) {
    const id = decode(rule);
    return <Memory rule={id} sql={answer.data?.evaluated?.rules.find((one) => one.id === id)?.sql} />;
  }
  function content(sets: RuleSets) {
    if (writes && tab === "edit") return <Edit sets={sets} />;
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
          {useStore(draft) && <Badge tone="warn">Your edits are not active yet</Badge>}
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
