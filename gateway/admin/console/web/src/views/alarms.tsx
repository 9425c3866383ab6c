import { useWatch } from "../hub/hooks";
import { change } from "../hub/request";
import { may } from "../hub/session";
import { time, words } from "../text/format";
import { Action, Badge, Card, Facts, Loaded, Notice, type Question, Sentence, Table, Text, Time, View } from "../ui";
import { placeOf } from "./remedies";

interface Silence {
  alarm: string;
  severity: "critical" | "warning";
  until_ms: number;
  reason: string;
  by: string;
}

interface Alarm {
  id: string;
  kind: string;
  subject: string;
  node: string | null;
  severity: "critical" | "warning";
  cause: string;
  effect: string;
  remedy: string;
  raised_ms: number;
  cleared_ms?: number;
  silence?: Silence;
}

export interface AlarmList {
  alarms: Alarm[];
  cleared: Alarm[];
  silences?: Silence[];
  note?: string;
}

const titleOf = ({ kind, subject }: Alarm) => words(kind) + (subject && `: ${subject}`);

interface LossList {
  losses: { set: number; text: string; remedy: string; first_ms: number; last_ms: number }[];
  count: number;
  missing_sets?: number[];
}

const clearLosses = (count: number) => ({
  title: "Clear the losses?",
  body: "The hub forgets this list and clears its alarm. The messages do not come back. A new loss raises the alarm again.",
  run: () =>
    change<{ left: number }>("DELETE", `/v1/losses?count=${count}`).then(({ left }) =>
      left ? "The alarm stays, because the hub is still losing messages." : "The losses are cleared.",
    ),
});

function Losses() {
  return (
    <Loaded from={useWatch<LossList>("/v1/losses")}>
      {({ losses, count, missing_sets }) => (
        <Card
          title="Losses"
          actions={count > 0 && may("devices") && <Action label="Clear" look="danger" ask={() => clearLosses(count)} />}
        >
          <Notice tone="warn">{missing_sets && `These sets do not answer: ${missing_sets.join(", ")}.`}</Notice>
          <Table
            rows={losses}
            empty="No loss is listed. The alarm clears once every set has said so."
            columns={[
              ["Loss", (loss) => <Text of={loss.text} />, "wide"],
              ["Set", (loss) => loss.set],
              ["First", (loss) => <Time ms={loss.first_ms} />],
              ["Last", (loss) => <Time ms={loss.last_ms} />],
              ["Remedy", (loss) => <Sentence of={loss.remedy} />, "wide"],
            ]}
          />
        </Card>
      )}
    </Loaded>
  );
}

const silence = ({ id, severity }: Alarm): Question => ({
  title: "Silence this alarm?",
  body: `It stays listed, and Prometheus stops alerting for it${severity === "warning" ? ", unless it becomes critical" : ""}.`,
  fields: [
    {
      name: "for_s",
      label: "For",
      options: [
        ["3600", "An hour"],
        ["28800", "Eight hours"],
        ["86400", "A day"],
        ["604800", "A week"],
      ],
    },
    { name: "reason", label: "Reason", required: true },
  ],
  run: ({ for_s, reason }) =>
    change<Silence>("POST", "/v1/alarms/silences", { alarm: id, for_s: Number(for_s), reason }).then(
      ({ until_ms }) => `The alarm is silenced until ${time(until_ms)}.`,
    ),
});

const endSilence = ({ alarm }: Silence): Question => ({
  title: "End this silence?",
  body: "If the alarm is raised, Prometheus alerts for it again.",
  run: () =>
    change("DELETE", `/v1/alarms/silences?alarm=${encodeURIComponent(alarm)}`).then(() => "The silence has ended."),
});

function Silences({ rows }: { rows: Silence[] }) {
  return (
    <Card title="Silences">
      <Table
        rows={rows}
        empty="No alarm is silenced."
        columns={[
          ["Alarm", (one) => <Text of={one.alarm} />, "wide"],
          ["Up to", (one) => one.severity],
          ["Until", (one) => time(one.until_ms)],
          ["By", (one) => <Text of={one.by} />],
          ["Reason", (one) => <Text of={one.reason} />, "wide"],
          ["Action", (one) => may("devices") && <Action label="End" ask={() => endSilence(one)} />],
        ]}
      />
    </Card>
  );
}

function Raised({ alarm }: { alarm: Alarm }) {
  const place = placeOf(alarm.kind, alarm.subject, alarm.node);
  const remedy =
    place?.remedy ??
    (!place && "Losses lists each loss with its remedy. This alarm stays until you choose Clear there.");
  return (
    <Card
      title={titleOf(alarm)}
      actions={
        <>
          <Badge tone={alarm.severity === "critical" ? "bad" : "warn"}>{alarm.severity}</Badge>
          {alarm.silence && <Badge>silenced</Badge>}
          {!alarm.silence && may("devices") && may("platform") && <Action label="Silence" ask={() => silence(alarm)} />}
          {place && (
            <a class="button" href={place.link}>
              {place.label}
            </a>
          )}
        </>
      }
    >
      <Facts
        of={{
          Since: <Time ms={alarm.raised_ms} />,
          Node: alarm.node,
          Cause: <Text of={alarm.cause} />,
          Effect: alarm.effect,
          Remedy: remedy || <Sentence of={alarm.remedy} />,
          "On the command line": remedy && <Sentence of={alarm.remedy} />,
        }}
      />
    </Card>
  );
}

export function Alarms() {
  return (
    <View title="Alarms">
      <Loaded from={useWatch<AlarmList>("/v1/alarms")}>
        {({ alarms, cleared, silences = [], note }) => (
          <>
            <Notice tone="warn">{note}</Notice>
            <Notice tone="good">{!alarms.length && "No alarm is raised."}</Notice>
            {alarms.some((alarm) => alarm.kind === "messages_lost") && <Losses />}
            {alarms.map((alarm) => (
              <Raised key={alarm.id} alarm={alarm} />
            ))}
            {silences.length > 0 && <Silences rows={silences} />}
            <Card title="Cleared lately">
              <Table
                rows={cleared}
                empty="An alarm clears by itself when its cause has gone, and is then listed here."
                columns={[
                  ["Alarm", titleOf, "wide"],
                  ["Node", (alarm) => alarm.node],
                  ["Raised", (alarm) => <Time ms={alarm.raised_ms} />],
                  ["Cleared", (alarm) => <Time ms={alarm.cleared_ms} />],
                  ["Cause", (alarm) => alarm.cause, "wide"],
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </View>
  );
}
