// The rules in force, with what they have counted and where they have failed, their memory, decoders and canary.
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { Badge, Card, Loaded, Name, Table, Text, Time, alarming } from "../../ui";
import { clientLink } from "../clients/model";
import { CanaryCard } from "./canary";
import { findEntry } from "./entries";
import { Memories, memoryLink } from "./memory";
import { type Canary, type RuleSets, CANARY_PATH, activeFiles } from "./model";
import { RuleSwitch } from "./switch";

type Counters = { id: string; actions: { failed: number }[] } & Record<
  "matched" | "passed" | "no_result" | "failed" | "cut" | "outputs" | "remembered" | "recalled",
  number
>;

interface Failure {
  at_ms: number;
  node: string;
  rule: string;
  topic: string;
  event: string;
  client_id: string;
  error: string;
  file: string;
  line: number;
  column: number;
  sql: { excerpt?: string; caret: number } | null;
}

function decoderLink(sets: RuleSets, id: string): string {
  const pattern = new RegExp(`"product"\\s*:\\s*"${id.replaceAll(".", "\\.")}"`);
  const file = activeFiles(sets).find(({ text }) => pattern.test(text));
  return withQuery("#/rules/edit", { file: file?.name, line: file?.text.split(pattern)[0]?.split("\n").length });
}

function Reason({ error, sql }: Failure) {
  const letters = [...(sql?.excerpt ?? "")];
  return (
    <>
      <Text of={error} />
      {sql?.excerpt && (
        <small>
          <code>
            {letters.slice(0, sql.caret).join("")}
            <mark>{letters[sql.caret]}</mark>
            {letters.slice(sql.caret + 1).join("")}
          </code>
        </small>
      )}
    </>
  );
}

function Decoders({ sets }: { sets: RuleSets }) {
  const decoders = sets.evaluated?.decoders ?? [];
  if (!decoders.length) return null;
  return (
    <Card title="Decoders" actions={<small>Rules see the payloads of these products as fields.</small>}>
      <Table
        rows={decoders}
        id={(one) => one.product}
        empty=""
        columns={[
          ["Product", ({ product }) => <Name of={product} to={may("rules") && decoderLink(sets, product)} />],
          ["Decoder", (one) => <Name of={one.decoder} />],
        ]}
      />
    </Card>
  );
}

export function Status({ sets }: { sets: RuleSets }) {
  const counted = useWatch<{ rules: Counters[] }>("/v1/rules/metrics");
  const failed = useWatch<{ failures: Failure[]; suspended: { rule: string }[] }>("/v1/rules/failures");
  const known = new Map(sets.evaluated?.rules.map((rule) => [rule.id, rule]));
  const remembers = [...known.values()].some((rule) => rule.has_memory);
  const canary = useWatch<Canary>(CANARY_PATH);
  // One that later versions have overtaken is history, and goes to the end.
  const topical = [canary.data?.base, canary.data?.version].includes(sets.active);
  // A bridge's topic maps run as a rule that stands in no file.
  const ofSink = (id: string) =>
    id.endsWith(".out") && !!findEntry(activeFiles(sets), "sink", id.slice(0, -4))?.value.out;
  const describe = ({ id }: Counters) => (
    <>
      <Name of={id} to={may("rules") && (ofSink(id) ? "#/sinks" : `#/rules/rule/${encodeURIComponent(id)}`)} />{" "}
      {!may("rules") && known.get(id)?.enabled === false && <Badge>disabled</Badge>}
      {failed.data?.suspended.some(({ rule }) => rule === id) && <Badge tone="bad">suspended</Badge>}
      {known.get(id)?.has_memory && (
        <a class="badge plain" href={memoryLink(id)} aria-label={`Memory of ${id}`}>
          memory ›
        </a>
      )}
      <small>
        <Text of={known.get(id)?.description || known.get(id)?.sql?.replace(/\s+/g, " ") || ""} max={200} />
      </small>
    </>
  );
  return (
    <>
      {topical && <CanaryCard from={canary} sets={sets} />}
      <Card
        title="Counted since they were activated"
        actions={canary.data?.state === "running" && <small>Without the canary's messages.</small>}
      >
        <Loaded from={counted}>
          {({ rules }) => (
            <Table
              rows={rules}
              id={(rule) => rule.id}
              empty="There is no rule yet. A rule routes messages to queues, streams, topics and sinks. Operators make one with New rule."
              columns={[
                ["Rule", describe, "wide"],
                may("rules") && [
                  "Enabled",
                  ({ id }) => !ofSink(id) && <RuleSwitch id={id} enabled={known.get(id)?.enabled !== false} />,
                ],
                ["Matched", (rule) => rule.matched, "number"],
                remembers && ["State updates", (rule) => rule.remembered, "number"],
                remembers && ["Triggered by state", (rule) => rule.recalled, "number"],
                ["Fired", (rule) => rule.passed, "number"],
                ["Did not fire", (rule) => rule.no_result, "number"],
                ["Failed or cut", (rule) => alarming(rule.failed + rule.cut, "bad"), "number"],
                ["Outputs", (rule) => rule.outputs, "number"],
                [
                  "Failed actions",
                  (rule) =>
                    alarming(
                      rule.actions.reduce((sum, action) => sum + action.failed, 0),
                      "bad",
                    ),
                  "number",
                ],
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Memories />
      <Card title="Latest failures">
        <Loaded from={failed}>
          {({ failures }) => (
            <Table
              rows={failures}
              empty="No rule has failed lately."
              columns={[
                [
                  "Rule",
                  ({ rule, file, line, column }) => (
                    <Name of={rule} to={may("rules") && withQuery("#/rules/edit", { file, line, column })} />
                  ),
                ],
                ["Time", (one) => <Time ms={one.at_ms} />],
                ["Reason and place", Reason, "wide"],
                ["Topic", (one) => <Name of={one.topic || one.event} />, "wide"],
                ["Client", (one) => clientLink(one.client_id), "wide"],
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Decoders sets={sets} />
      {!topical && <CanaryCard from={canary} sets={sets} />}
    </>
  );
}
