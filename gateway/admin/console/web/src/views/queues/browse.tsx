// The messages of a queue. Looking at them leases nothing.
import { useRead } from "../../hub/hooks";
import { refresh } from "../../hub/request";
import { useRoute, withQuery } from "../../route";
import { Action, Badge, Card, Filters, Loaded, Pager, Preview, Table, Time } from "../../ui";
import { sendBack } from "./actions";
import { type Message, Details, deleteMessage, idOf, receive } from "./message";
import { type Queue, mayOn, pathOf, queueLink } from "./model";

export function Browse({ queue }: { queue: Queue }) {
  const { from, before, key, tag, reason, source, kept, after } = useRoute().query;
  const filter = { from, before, key, tag, reason, source };
  const filtered = Object.values(filter).some(Boolean);
  const list = useRead<{ messages: Message[] }>(
    withQuery(`${pathOf(queue.name)}/messages`, { ...filter, kept, after, max: 25 }),
  );
  const dead = !!list.data?.messages.some((message) => message.source);
  const manages = !kept && mayOn(queue, "manage");
  const returns = dead && manages;
  const all = filtered ? "all that match" : "all";
  return (
    <Card
      title="Messages"
      actions={
        <>
          <small>Looking consumes nothing.</small>
          <button onClick={refresh}>Refresh</button>
          <Action label="Receive" ask={() => receive(queue.name)} />
          {returns && (
            <Action label={`Send back ${all}`} look="primary" ask={() => sendBack(queue.name, all, { filter })} />
          )}
        </>
      }
    >
      <Filters
        fields={[
          { name: "key", label: "Key", trim: true },
          { name: "tag", label: "Tag", trim: true },
          { name: "from", label: "Sent since", example: "1h" },
          { name: "before", label: "Sent before", example: "10m" },
          { name: "source", label: "Came from", trim: true },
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
              manages && [
                "Actions",
                (one) => (
                  <>
                    {one.source && (
                      <Action label="Send back" ask={() => sendBack(queue.name, "this message", { id: idOf(one) })} />
                    )}
                    <Action label="Delete" look="danger" ask={() => deleteMessage(queue.name, one)} />
                  </>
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
