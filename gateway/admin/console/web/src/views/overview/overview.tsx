// The first view: whether all is well, and what clients, rules and queues are doing.
import { type Answer, useWatch } from "../../hub/hooks";
import { number } from "../../text/format";
import { Card, Facts, Loaded, Name, Table, View, alarming } from "../../ui";
import { queueLink } from "../queues/model";
import { Campuses } from "./campus";
import { FirstSteps } from "./start";
import { type Summary, Charts, Health } from "./summary";

type Rule = { id: string } & Record<"matched" | "passed" | "failed" | "cut", number>;
type Queue = { name: string } & Record<"messages" | "acknowledged" | "dead_lettered", number>;

const ROWS_MAX = 5;

const allOf = (items: unknown[] | undefined, to: string) =>
  !!items?.length && <a href={to}>See all {items.length > ROWS_MAX && number(items.length)}</a>;

function BusiestRules({ from }: { from: Answer<{ rules: Rule[]; next?: string }> }) {
  const failures = (rule: Rule) => rule.failed + rule.cut;
  return (
    <Card title="Rules" actions={allOf(from.data?.rules, "#/rules")}>
      <Loaded from={from}>
        {({ rules }) => (
          <Table
            rows={[...rules].sort((a, b) => failures(b) - failures(a) || b.matched - a.matched).slice(0, ROWS_MAX)}
            id={(rule) => rule.id}
            empty="There is no rule yet."
            columns={[
              ["Rule", (rule) => <Name of={rule.id} to="#/rules" />, "wide"],
              ["Matched", (rule) => rule.matched, "number"],
              ["Fired", (rule) => rule.passed, "number"],
              ["Failed", (rule) => alarming(failures(rule), "bad"), "number"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function LongestQueues() {
  const answer = useWatch<{ queues: Queue[] }>("/v1/queues");
  return (
    <Card title="Queues" actions={allOf(answer.data?.queues, "#/queues")}>
      <Loaded from={answer}>
        {({ queues }) => (
          <Table
            rows={[...queues].sort((a, b) => b.messages - a.messages).slice(0, ROWS_MAX)}
            id={(queue) => queue.name}
            empty="There is no queue yet."
            columns={[
              ["Queue", (queue) => queueLink(queue.name), "wide"],
              ["Messages", (queue) => queue.messages, "number"],
              ["Acknowledged", (queue) => queue.acknowledged, "number"],
              ["Given up", (queue) => alarming(queue.dead_lettered), "number"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

export const linked = (label: string, value: number, to: string) => (
  <a href={to} aria-label={`${label}: ${number(value)}`}>
    {number(value)}
  </a>
);

function Tiles({ totals, rates, alarms }: Summary) {
  const tiles: [label: string, value: number | undefined, to?: string][] = [
    ["Connected clients", totals.connections, "#/clients?connected=true"],
    ["Messages in/s", rates.received],
    ["Messages out/s", rates.delivered],
    ["Waiting for clients", totals.inbox_messages, "#/clients?backlog=true"],
    ["Waiting in queues", totals.queue_messages, "#/queues?order=messages"],
    ["Waiting for sinks", totals.outbox_messages, "#/sinks"],
    ["Alarms", alarms, "#/alarms"],
  ];
  const shown = tiles.map(([label, value = 0, to]) => [label, to ? linked(label, value, to) : number(value)]);
  return <Facts look="tiles" of={Object.fromEntries(shown)} />;
}

export function Overview() {
  const summary = useWatch<Summary>("/v1/overview");
  const rules = useWatch<{ rules: Rule[] }>("/v1/rules/metrics");
  return (
    <View
      title="Overview"
      actions={
        <a class="button" href="#/connect">
          Where to connect
        </a>
      }
    >
      <Loaded from={summary}>
        {(all) => (
          <>
            <Health {...all} />
            <Campuses />
            {rules.data && (
              <FirstSteps
                hasRule={rules.data.rules.length > 0}
                hasClient={!!(all.totals.connections || all.balance.publishes?.received)}
              />
            )}
            <Tiles {...all} />
            <Charts
              of={({ received, delivered, refused, dropped, connections }) => ({
                "Messages per second": { In: received, Out: delivered, Refused: refused, Dropped: dropped },
                "Connected clients": { Clients: connections },
              })}
            />
            <div class="columns busiest">
              <BusiestRules from={rules} />
              <LongestQueues />
            </div>
          </>
        )}
      </Loaded>
    </View>
  );
}
