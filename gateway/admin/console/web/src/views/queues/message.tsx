// One message of a queue: its details, and receiving, settling and deleting it.
import { change } from "../../hub/request";
import { words } from "../../text/format";
import { type Carried, type Question, Facts, Payload, Table, Time } from "../../ui";
import { clientLink } from "../clients/model";
import { pathOf, queueLink } from "./model";

export interface Message extends Carried {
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

const LEASE_S = 120;

/** By the button: the route, and what has happened then. */
const SETTLEMENTS: Record<string, [route: string, done: string]> = {
  Acknowledge: ["ack", "The message is acknowledged."],
  "Give back": ["release", "The message is back in the queue."],
};

export const idOf = ({ set, id }: Message) => `${set}.${id}`;

export function Details({ message }: { message: Message }) {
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

function settle(queue: string, message: Message & { receipt: string }): Question {
  return {
    title: `Received from ${queue}`,
    wide: true,
    body: (
      <>
        <p>If you cancel or do nothing, the message comes back {LEASE_S} s after you received it.</p>
        <Details message={message} />
      </>
    ),
    submit: "Acknowledge",
    others: ["Give back"],
    async run({ button = "" }) {
      const [route, done = ""] = SETTLEMENTS[button] ?? [];
      const { errors } = await change<{ errors?: { code: string; error: string }[] }>(
        "POST",
        `${pathOf(queue)}/${route}`,
        { receipts: [message.receipt] },
      );
      if (!errors?.[0]) return done;
      if (!["bad_receipt", "lease_over"].includes(errors[0].code)) throw new Error(errors[0].error);
      throw new Error("Nothing was done, because you no longer hold this message. Its lease is over, or it is gone.");
    },
  };
}

export const receive = (queue: string): Question => ({
  title: `Receive from ${queue}?`,
  body: `You get the next message, and other consumers do not see it for ${LEASE_S} s. This counts as one of its attempts.`,
  async run() {
    const { messages } = await change<{ messages: (Message & { receipt: string })[] }>(
      "POST",
      `${pathOf(queue)}/receive`,
      { visibility_timeout_s: LEASE_S, wait_s: 0 },
    );
    return messages[0] ? settle(queue, messages[0]) : "No message is ready.";
  },
});

export const deleteMessage = (queue: string, message: Message): Question => ({
  title: "Delete this message?",
  wide: true,
  body: (
    <>
      <p>It is not delivered again, and no rewind brings it back. This cannot be undone.</p>
      <Details message={message} />
    </>
  ),
  async run() {
    const job = await change<{ done: number }>("DELETE", `${pathOf(queue)}/messages?id=${idOf(message)}`);
    return job.done ? "The message is deleted." : "The deletion has started. Jobs shows its result.";
  },
});
