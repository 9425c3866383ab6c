// What rules with memory keep: the totals of all, and the keys of one with their values, timers and open window.
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { encode, useRoute, withQuery } from "../../route";
import { bytes, count } from "../../text/format";
import {
  type Question,
  Action,
  Badge,
  Card,
  Facts,
  Filters,
  Loaded,
  Name,
  Notice,
  Pager,
  Table,
  Text,
  Time,
  View,
  alarming,
} from "../../ui";

const PATH = "/v1/rules/state";
const VALUES = ["value", "count", "sum", "avg", "min", "max", "median", "first", "last"] as const;

/** What an earlier version has left has no `key` and no budget. */
type Totals = { id: string; in_use: boolean; key?: string; max_keys?: number; max_bytes?: number } & Record<
  "keys" | "bytes" | "timers" | "held_back" | "late" | "repeated" | "refused" | "expired" | "dropped",
  number
>;

type Kept = { function: string | null; since_ms?: number; fires_at_ms?: number; fired?: boolean } & Partial<
  Record<(typeof VALUES)[number], unknown>
>;

interface Key {
  key: string;
  functions: Kept[];
  last_message_at_ms?: number;
  expires_at_ms?: number;
  held_back_until_ms?: number;
  window_end_ms?: number;
  window_closes_at_ms?: number;
}

export const memoryLink = (id: string) => `#/rules/state/${encode(id)}`;

const keyedBy = ({ key }: Totals) => (key ? <Name of={key} /> : key === "" && "One key for all");

const forget = (rule: string, key?: string): Question => ({
  title: key === undefined ? `Forget all keys of ${rule}?` : `Forget ${key || "the only key"}?`,
  body: "Timers and open windows go too, without firing. The rule begins anew with the next message.",
  async run() {
    const which = key === undefined ? "all=true" : `key=${encodeURIComponent(key)}`;
    const { forgotten } = await change<{ forgotten: number }>("DELETE", `${withQuery(PATH, { rule })}&${which}`);
    return `Forgot ${count(forgotten, "key")}.`;
  },
});

function valueText(value: unknown): string {
  if (typeof value !== "number") return JSON.stringify(value);
  if (!Number.isInteger(value)) return String(Number(value.toPrecision(12)));
  return Number.isSafeInteger(value) ? String(value) : `about ${value}`; // the browser has rounded it
}

function KeptLine(kept: Kept) {
  const values = VALUES.filter((name) => name in kept).map(
    (name) => (name === "value" ? "" : `${name} `) + valueText(kept[name]),
  );
  return (
    <p>
      {kept.function === null ? <span class="muted">Of an earlier version</span> : <Name of={kept.function} />}:{" "}
      <Text of={values.join(", ")} max={300} />
      {kept.since_ms && (
        <>
          since <Time ms={kept.since_ms} />{" "}
        </>
      )}
      {kept.fires_at_ms && (
        <Badge tone="warn">
          fires at <Time ms={kept.fires_at_ms} />
        </Badge>
      )}
      {kept.fired && <Badge>has fired</Badge>}
    </p>
  );
}

function WindowEnd({ window_end_ms, window_closes_at_ms }: Key) {
  return (
    <>
      <Time ms={window_end_ms} />
      {window_closes_at_ms !== window_end_ms && (
        <small>
          takes late ones until <Time ms={window_closes_at_ms} />
        </small>
      )}
    </>
  );
}

function Keys({ rule, keys }: { rule: string; keys: Key[] }) {
  const { prefix } = useRoute().query;
  const some = (name: keyof Key) => keys.some((one) => one[name]);
  return (
    <Table
      rows={keys}
      id={(one) => one.key}
      empty={prefix ? "No key begins so." : "The rule remembers nothing now."}
      columns={[
        ["Key", ({ key }) => (key ? <Name of={key} /> : <span class="muted">(empty)</span>), "wide"],
        keys.some((one) => one.functions.length) && ["Remembers", (one) => one.functions.map(KeptLine), "wide"],
        some("window_end_ms") && ["Window ends", WindowEnd],
        some("held_back_until_ms") && ["Held back until", (one) => <Time ms={one.held_back_until_ms} />],
        some("last_message_at_ms") && ["Last message", (one) => <Time ms={one.last_message_at_ms} />],
        some("expires_at_ms") && ["Expires", (one) => <Time ms={one.expires_at_ms} />],
        may("rules") && ["Actions", (one) => <Action label="Forget" ask={() => forget(rule, one.key)} />, "buttons"],
      ]}
    />
  );
}

function Tiles(totals: Totals) {
  return (
    <Facts
      look="tiles"
      of={{
        Keys: totals.keys,
        Size: bytes(totals.bytes),
        "Timers fired": totals.timers,
        "Keys expired": totals.expired,
        "Held back": totals.held_back || "",
        "Too late": totals.late || "",
        Repeated: totals.repeated || "",
      }}
    />
  );
}

/** The page of one rule. */
export function Memory({ rule, sql }: { rule: string; sql?: string }) {
  const { prefix, after } = useRoute().query;
  const values = may("payloads");
  const state = useWatch<{ rules: Totals[]; keys?: Key[] }>(
    withQuery(PATH, values ? { rule, prefix, after, limit: 50 } : { rule, limit: "0" }),
  );
  const all = state.data?.rules ?? [];
  const now = all.find((one) => one.key !== undefined);
  const left = all.reduce((sum, one) => sum + (one === now ? 0 : one.keys), 0);
  return (
    <View
      title={`Memory of ${rule}`}
      parent={["Rules", "#/rules"]}
      actions={
        may("rules") &&
        all.some((one) => one.keys) && <Action label="Forget all" look="danger" ask={() => forget(rule)} />
      }
    >
      {now && <Tiles {...now} />}
      <Notice tone="bad">
        {!!now?.refused && `${count(now.refused, "message")} could not be remembered, because the budget was used up.`}
      </Notice>
      <Notice tone="bad">{!!now?.dropped && `${count(now.dropped, "run")} got lost, because too many waited.`}</Notice>
      <Notice>{!!left && `An earlier version has left ${count(left, "key")}, which no rule reads.`}</Notice>
      {state.error?.status === 404 ? (
        <p class="empty">No rule with this id remembers anything.</p>
      ) : (
        <Card title="Keys" actions={now?.in_use === false && <Badge>disabled</Badge>}>
          <Facts
            of={{
              Query: sql && (
                <code>
                  <Text of={sql.replace(/\s+/g, " ")} />
                </code>
              ),
              "Kept by": now && keyedBy(now),
              Budget: now && `${count(now.max_keys ?? 0, "key")}, ${bytes(now.max_bytes ?? 0)}`,
            }}
          />
          {values && <Filters fields={[{ name: "prefix", label: "Key begins with" }]} />}
          <Loaded from={state}>
            {({ keys = [] }) =>
              values ? (
                <Keys rule={rule} keys={keys} />
              ) : (
                <p class="empty">Keys hold values of messages, which you may not see.</p>
              )
            }
          </Loaded>
          <Pager next={state.data?.next} />
        </Card>
      )}
    </View>
  );
}

/** A card, if any rule has memory or has left some. */
export function Memories() {
  const state = useWatch<{ rules: Totals[] }>(PATH);
  if (!state.data?.rules.length) return null;
  return (
    <Card title="Memory">
      <Loaded from={state}>
        {({ rules }) => (
          <Table
            rows={rules}
            empty=""
            columns={[
              [
                "Rule",
                (one) => (
                  <>
                    <Name of={one.id} to={memoryLink(one.id)} /> {!one.in_use && <Badge>not in use</Badge>}
                  </>
                ),
                "wide",
              ],
              ["Kept by", keyedBy],
              ["Keys", (one) => one.keys, "number"],
              ["Size", (one) => bytes(one.bytes), "number"],
              ["Timers fired", (one) => one.timers, "number"],
              ["Too late", (one) => alarming(one.late), "number"],
              ["Refused or lost", (one) => alarming(one.refused + one.dropped, "bad"), "number"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
