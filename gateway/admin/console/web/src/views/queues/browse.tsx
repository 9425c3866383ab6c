// The messages of a queue. Looking at them leases nothing.
import { useRead } from "../../hub/hooks";
import { refresh } from "../../hub/request";
import { useRoute, withQuery } from "../../route";
import { words } from "../../text/format";
import {
  type Carried,
  Action,
  Badge,
  Card,
  Facts,
  Filters,
  Loaded,
  Pager,
  Payload,
  Preview,
  Table,
  Time,
} from "../../ui";
import { clientLink } from "../clients/model";
import { sendBack } from "./actions";
import { type Queue, mayOn, pathOf, queueLink } from "./model";

interface Message extends Carried {
  id: number;
  set: number;
  uid?: string;
  state: string;
  sent_at_ms: number;
  receive_count: number;
  key?: string;
  tags?: string[];
  attributes?: object;
  topic?: string;
  clientid?: string;
  reason?: string;
  source?: string;
  attempts?: { received_at_ms: number; end: string; consumer?: string; note?: string }[];
}

const idOf = ({ set, id }: Message) => `${set}.${id}`;

function Details({ message }: { message: Message }) {
  return (
    <>
      <Payload of={message} />
      <Facts
        of={{
          Id: idOf(message),
          Uid: message.uid,
          Sent: <Time ms={message.sent_at_ms} />,
          Key: message.key,
          Tags: message.tags?.join(", "),
          Attributes: JSON.stringify(message.attributes),
          Topic: message.topic,
          Publisher: clientLink(message.clientid),
          "Came from": queueLink(message.source),
          "Given up because": message.reason,
        }}
      />
      {message.attempts && (
        <Table
          rows={message.attempts}
          empty="No attempt has failed."
          columns={[
            ["Attempt at", (one) => <Time ms={one.received_at_ms} />],
            ["End", (one) => words(one.end)],
            ["Consumer", (one) => one.consumer],
            ["Note", (one) => one.note, "wide"],
          ]}
        />
      )}
    </>
  );
}

export function Browse({ queue }: { queue: Queue }) {
  const { from, before, key, tag, reason, source, kept, after } = useRoute().query;
  const filter = { from, before, key, tag, reason, source };
  const filtered = Object.values(filter).some(Boolean);
  const list = useRead<{ messages: Message[] }>(
    withQuery(`${pathOf(queue.name)}/messages`, { ...filter, kept, after, max: 25 }),
  );
  const dead = !!list.data?.messages.some((message) => message.source);
  const returns = dead && !kept && mayOn(queue, "manage");
  const all = filtered ? "all that match" : "all";
  return (
    <Card
      title="Messages"
      actions={
        <>
          <small>Looking consumes nothing.</small>
          <button onClick={refresh}>Refresh</button>
          {returns && (
            <Action label={`Send back ${all}`} look="primary" ask={() => sendBack(queue.name, all, { filter })} />
          )}
        </>
      }
    >
      <Filters
        fields={[
          { name: "key", label: "Key" },
          { name: "tag", label: "Tag" },
          { name: "from", label: "Sent since", example: "1h" },
          { name: "before", label: "Sent before", example: "10m" },
          { name: "source", label: "Came from" },
          { name: "reason", label: "Reason contains" },
          { name: "kept", label: "Acknowledged", type: "checkbox" },
        ]}
      />
      <Loaded from={list}>
        {({ messages, next }) => (
          <Table
            rows={messages}
            id={idOf}
            empty={
              next
                ? "None so far. The search goes on with the next page."
                : filtered || kept
                  ? "No message matches."
                  : "The queue was empty when this list was read."
            }
            columns={[
              ["Payload", (one) => <Preview of={one} details={() => <Details message={one} />} />, "wide"],
              ["Sent", (one) => <Time ms={one.sent_at_ms} />],
              ["State", (one) => <Badge>{one.state}</Badge>],
              ["Key", (one) => one.key],
              !dead && ["Receives", (one) => one.receive_count, "number"],
              dead && ["Came from", (one) => queueLink(one.source)],
              dead && ["Reason", (one) => one.reason, "wide"],
              returns && [
                "Actions",
                (one) =>
                  one.source && (
                    <Action label="Send back" ask={() => sendBack(queue.name, "this message", { id: idOf(one) })} />
                  ),
                "buttons",
              ],
            ]}
          />
        )}
      </Loaded>
      <Pager next={list.data?.next} />
    </Card>
  );
}
