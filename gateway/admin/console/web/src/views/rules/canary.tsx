// The version that is tried on a share of the clients, or how the last such trial ended.
import type { Answer, Page } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { go, withQuery } from "../../route";
import { useStore } from "../../store";
import { count, duration, number } from "../../text/format";
import { type Column, type Question, Action, Badge, Card, Facts, Loaded, Name, Table, Time } from "../../ui";
import { Diff } from "./diff";
import { draft, editsBetween } from "./edits";
import { type Canary, type Compared, type RuleSets, type Version, CANARY_PATH } from "./model";
import { activate } from "./versions";

const TONES = { none: "plain", running: "warn", promoted: "good", withdrawn: "bad" } as const;

const withdraw = ({ version, base }: Canary): Question => ({
  title: `Withdraw version ${version}?`,
  body: `All clients go back to version ${base}. What the canary has routed stays where it is.`,
  async run() {
    await change("DELETE", withQuery(CANARY_PATH, { version }));
    return `Version ${version} is withdrawn.`;
  },
});

const pair = (title: string, name: "matched" | "passed" | "remembered" | "failed"): Column<Compared> => [
  title,
  ({ active, canary }) => {
    const [before, after] = [active?.[name] ?? 0, canary?.[name] ?? 0];
    const text = `${number(before)} → ${number(after)}`;
    if (before === after) return <span class={after ? "short" : "short muted"}>{text}</span>;
    return <Badge tone={name === "failed" && after > before ? "bad" : "warn"}>{text}</Badge>;
  },
  "number",
];

function Comparison({ version, base, messages = 0, rules = [] }: Canary) {
  return (
    <>
      <p class="muted">
        Of the same {count(messages, "message")}: what version {base} would have done → what version {version} did.
      </p>
      <Table
        rows={rules}
        id={(rule) => rule.id}
        empty="Nothing is counted yet."
        columns={[
          [
            "Rule",
            ({ id, active, canary }) => (
              <>
                <Name of={id} /> {!active && <Badge>new</Badge>}
                {!canary && <Badge>removed or disabled</Badge>}
              </>
            ),
            "wide",
          ],
          pair("Matched", "matched"),
          pair("Fired", "passed"),
          rules.some((rule) => rule.active?.remembered || rule.canary?.remembered) &&
            pair("State updates", "remembered"),
          pair("Failed", "failed"),
        ]}
      />
    </>
  );
}

function Buttons({ canary, sets }: { canary: Canary; sets: RuleSets }) {
  const edited = useStore(draft).length > 0;
  const tried = sets.versions.find(({ version }) => version === canary.version);
  const base = sets.versions.find(({ version }) => version === canary.base);
  if (!tried) return null;
  const title = `From version ${canary.base} to ${canary.version}`;
  const edit = ({ files }: Version) => {
    draft.set(editsBetween(files, tried.files));
    go("#/rules/edit");
  };
  return (
    <>
      {base && (
        <Action
          label="Changes"
          ask={() => ({ title, wide: true, body: <Diff before={base.files} after={tried.files} /> })}
        />
      )}
      {canary.state === "withdrawn" && !edited && base && !base.files_withheld && (
        <button onClick={() => edit(base)}>Edit its files</button>
      )}
      {canary.state === "running" && (
        <>
          <Action label="Withdraw" look="danger" ask={() => withdraw(canary)} />
          <Action
            label="Promote"
            look="primary"
            ask={() => activate(tried, { ...sets, active: canary.base, canary: canary.version })}
          />
        </>
      )}
    </>
  );
}

export function CanaryCard({ from, sets }: { from: Answer<Canary & Page>; sets: RuleSets }) {
  const canary = from.data;
  if (!canary || canary.state === "none") return null;
  const { version, state, percent, manual, for_s, min_messages, reason } = canary;
  const runs = state === "running";
  const waits = `${duration(for_s)} and ${count(min_messages, "message")}`;
  return (
    <Card
      title={`${runs ? "Canary" : "Last canary"}: version ${version} on ${percent} % of the clients`}
      actions={may("rules") && <Buttons canary={canary} sets={sets} />}
    >
      <Facts
        of={{
          State: (
            <span role="status">
              <Badge tone={TONES[state]}>{state}</Badge>
            </span>
          ),
          [runs ? "Verdict" : "Because"]: reason,
          Comment: sets.versions.find((one) => one.version === version)?.comment,
          Started: runs && <Time ms={canary.started_at_ms} />,
          Ended: !runs && <Time ms={canary.ended_at_ms} />,
          "Who decides":
            runs &&
            (manual
              ? "You do. The hub only gives its verdict."
              : `The hub. It withdraws at a fault, and promotes after ${waits} without one.`),
        }}
      />
      {runs && <Loaded from={from}>{Comparison}</Loaded>}
    </Card>
  );
}
