import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { decode, here, useRoute, withQuery } from "../../route";
import { duration, number } from "../../text/format";
import { type Question, Action, Badge, Card, Filters, Loaded, Name, Notice, Pager, Table, Time, View } from "../../ui";
import { clientLink } from "../clients/model";
import { startTrace } from "./start";
import { type Story, Exports, STATE_TONES, Timeline } from "./timeline";

interface Selection {
  id: string;
  client: string;
  topic: string;
  one_in: number;
  started_ms: number;
  ends_ms: number;
  running: boolean;
  by: string;
}

const subjectOf = ({ client, topic, one_in }: Selection) =>
  [client && `client ${client}`, topic, one_in > 1 && `1 in ${number(one_in)}`].filter(Boolean).join(", ") ||
  "every message";

const stop = ({ id }: Selection): Question => ({
  title: "Stop this trace?",
  body: "What it has recorded can still be read.",
  run: () => change("DELETE", `/v1/traces/${id}`).then(() => "The trace has stopped."),
});

function Traces() {
  return (
    <Card title="Traces">
      <Loaded from={useWatch<{ traces: Selection[]; sample_one_in?: number }>("/v1/traces")}>
        {({ traces, sample_one_in = 0 }) => (
          <>
            <Notice>
              {sample_one_in > 0 &&
                `By its configuration, the hub also traces one message in ${number(sample_one_in)}.`}
            </Notice>
            <Table
              rows={traces}
              id={(one) => one.id}
              empty="Start a trace to see where the messages of a client or a topic go."
              columns={[
                ["Of", (one) => <Name of={subjectOf(one)} to={withQuery("#/trace", { trace: one.id })} />, "wide"],
                ["State", (one) => (one.running ? <Badge tone="good">running</Badge> : <Badge>ended</Badge>)],
                ["From", (one) => <Time ms={one.started_ms} />],
                ["Until", (one) => <Time ms={one.ends_ms} />],
                ["By", (one) => one.by, "wide"],
                may("devices") && [
                  "Actions",
                  (one) => one.running && <Action label="Stop" ask={() => stop(one)} />,
                  "buttons",
                ],
              ]}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Stories() {
  const { trace, client, topic, message, after } = useRoute().query;
  const query = { trace, client, topic, message, after };
  const list = useWatch<{ messages: Story[]; gaps?: Story["gaps"] }>(withQuery("/v1/traces/messages", query));
  return (
    <Card
      title={trace ? "Messages of this trace" : "Traced messages"}
      actions={
        <>
          {trace && (
            <a class="button" href={here({ trace: "", after: "" })}>
              Show all
            </a>
          )}
          <Exports query={{ ...query, limit: 200 }} />
        </>
      }
    >
      <Filters
        fields={[
          { name: "client", label: "Client id" },
          { name: "topic", label: "Topic filter" },
          { name: "message", label: "Message or trace id" },
        ]}
      />
      <Loaded from={list}>
        {({ messages }) => (
          <Table
            rows={messages}
            id={(one) => one.id}
            empty="No traced message matches yet. They appear here as they are published."
            columns={[
              ["Topic", (one) => <Name of={one.topic ?? one.id} to={`#/trace/${one.id}`} />, "wide"],
              ["Time", (one) => <Time ms={one.at_ms} />],
              ["Client", (one) => clientLink(one.client), "wide"],
              ["State", (one) => <Badge tone={STATE_TONES[one.state]}>{one.state}</Badge>],
              ["What became of it", (one) => one.verdict, "wide"],
              ["Took", (one) => duration(one.duration_us / 1e6), "number"],
            ]}
          />
        )}
      </Loaded>
      {list.data?.gaps?.map((gap) => (
        <Notice>{gap.text}</Notice>
      ))}
      <Pager next={list.data?.next} />
    </Card>
  );
}

export function Trace() {
  const [, id] = useRoute().parts;
  if (id) return <Timeline id={decode(id)} />;
  return (
    <View
      title="Trace"
      actions={may("devices") && <Action label="Start a trace" look="primary" ask={() => startTrace()} />}
    >
      <Traces />
      <Stories />
    </View>
  );
}
