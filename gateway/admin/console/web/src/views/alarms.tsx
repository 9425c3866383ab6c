import { useWatch } from "../hub/hooks";
import { encode, withQuery } from "../route";
import { words } from "../text/format";
import { Badge, Card, Facts, Loaded, Notice, Sentence, Table, Time, View } from "../ui";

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
}

export interface AlarmList {
  alarms: Alarm[];
  cleared: Alarm[];
  note?: string;
}

const titleOf = ({ kind, subject }: Alarm) => words(kind) + (subject && `: ${subject}`);

function placeOf({ kind, subject, node }: Alarm): string {
  if (subject && (kind.startsWith("queue_") || kind === "dead_letters")) return `#/queues/${encode(subject)}`;
  const places: Record<string, string> = {
    refusals: "#/refusals",
    sink_failing: "#/sinks",
    outbox_full: "#/sinks",
    group_lag: "#/groups",
    streams_full: "#/streams",
    rule_suspended: "#/rules",
    node_away: "#/overview",
  };
  return places[kind] ?? (node ? withQuery("#/log", { node }) : "#/overview");
}

function Raised({ alarm }: { alarm: Alarm }) {
  return (
    <Card
      title={titleOf(alarm)}
      actions={
        <>
          <Badge tone={alarm.severity === "critical" ? "bad" : "warn"}>{alarm.severity}</Badge>
          <a class="button" href={placeOf(alarm)}>
            Look
          </a>
        </>
      }
    >
      <Facts
        of={{
          Since: <Time ms={alarm.raised_ms} />,
          Node: alarm.node,
          Cause: alarm.cause,
          Effect: alarm.effect,
          Remedy: <Sentence of={alarm.remedy} />,
        }}
      />
    </Card>
  );
}

export function Alarms() {
  return (
    <View title="Alarms">
      <Loaded from={useWatch<AlarmList>("/v1/alarms")}>
        {({ alarms, cleared, note }) => (
          <>
            <Notice tone="warn">{note}</Notice>
            <Notice tone="good">{!alarms.length && "No alarm is raised."}</Notice>
            {alarms.map((alarm) => (
              <Raised key={alarm.id} alarm={alarm} />
            ))}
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
