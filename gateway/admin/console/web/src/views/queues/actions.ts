// What can be done to a queue.
import { change, request } from "../../hub/request";
import { goOn } from "../../route";
import { count, duration } from "../../text/format";
import { type Field, type Question, type Values, PAYLOAD_FIELDS, jsonOf, listOf, numberOf } from "../../ui";
import { type Queue, linkOf, pathOf } from "./model";

const RATE: Field = { name: "rate_per_s", label: "Messages a second", type: "number", example: "no limit" };

const randomId = () => `console-${crypto.getRandomValues(new BigUint64Array(1))[0]}`;

/**
 * To the queue or the topic at `path`. A message gets a deduplication id unless it has one or the queue goes by its
 * content, so that it can be sent again when the answer is lost.
 */
export function send(path: string, name: string, byContent: boolean, more: Field[] = []): Question {
  const ids = new Map<string, string>();
  return {
    title: `Send to ${name}`,
    wide: true,
    fields: [
      ...PAYLOAD_FIELDS,
      ...more,
      { name: "key", label: "Key", trim: true },
      { name: "tags", label: "Tags", example: "urgent, eu" },
      { name: "delay_s", label: "Delay in seconds", type: "number" },
      { name: "deduplication_id", label: "Deduplication id", trim: true },
      { name: "attributes", label: "Attributes", example: '{"name": "value"}' },
    ],
    async run(values) {
      const { payload = "", tags, delay_s, attributes, deduplication_id, ...rest } = values;
      const content = JSON.stringify(values);
      if (!deduplication_id && !byContent && !ids.has(content)) ids.set(content, randomId());
      const message = {
        ...rest,
        payload,
        tags: tags && listOf(tags),
        delay_s: numberOf(delay_s),
        attributes: jsonOf("Attributes", attributes),
        deduplication_id: deduplication_id ?? ids.get(content),
      };
      const { duplicate, copies } = await change<{ duplicate: boolean; copies?: number }>(
        "POST",
        `${path}/messages`,
        message,
      );
      if (duplicate && ids.has(content)) return "The earlier try had stored the message, and it is there once.";
      if (duplicate) return "It is a duplicate, and was not stored again.";
      if (copies === 0) return "No subscription wants this message, so it was not stored.";
      return copies ? `The message went to ${count(copies, "queue")}.` : "The message is stored.";
    },
  };
}

async function startJob(name: string, kind: string, { rate_per_s, ...values }: Values, more?: object) {
  await change("POST", `${pathOf(name)}/${kind}`, { ...values, ...more, rate_per_s: numberOf(rate_per_s) });
  goOn(`${linkOf(name)}/jobs`);
  return "The job has started.";
}

export function rewind({ name, rewind_s }: Queue): Question {
  const title = `Rewind ${name}`;
  if (!rewind_s)
    return {
      title,
      body: "This queue does not keep acknowledged messages. Its settings can turn that on for future ones.",
    };
  return {
    title,
    body: `What was acknowledged since then is delivered again. The queue keeps ${duration(rewind_s)}.`,
    fields: [
      { name: "to", label: "Back to", required: true, trim: true, hint: "Such as 10m, 2d or 2026-03-01T12:00:00Z." },
      { name: "consumer", label: "Only for the consumer", trim: true },
      RATE,
    ],
    run: (values) => startJob(name, "rewind", values),
  };
}

const DISCARD: Field = {
  name: "discard_filtered",
  label: "Discard what the rule now filters out",
  type: "checkbox",
};

export const sendBack = (
  name: string,
  what: string,
  which:
    | {
        id: string;
      }
    | { filter: Values },
): Question => ({
  title: `Send back ${what}?`,
  body: "A dead letter returns to the queue, sink or rule from which it came. What is leased, or has nowhere to go, stays here.",
  submit: "Send back",
  fields: [
    { name: "to", label: "To another queue", example: "where it came from", trim: true },
    ...("id" in which ? [] : [RATE]),
    ...(name.startsWith("parked.rule.") ? [DISCARD] : []),
  ],
  run: ({ discard_filtered, ...values }) =>
    startJob(name, "redrive", values, { ...which, discard_filtered: discard_filtered ? true : undefined }),
});

export async function purge(name: string): Promise<Question> {
  const path = `${pathOf(name)}/purge`;
  const { messages, kept } = await request<{ messages: number; kept: number }>("POST", path, {});
  return {
    title: `Purge ${name}?`,
    body: `This deletes ${count(messages, "message")}${kept ? `, ${kept} kept for a rewind,` : ""} and whatever arrives until you confirm. It cannot be undone.`,
    run: async () =>
      `Purged ${count((await change<{ messages: number }>("POST", path, { confirm: true })).messages, "message")}.`,
  };
}

export const remove = ({ name, revision, counts }: Queue): Question => ({
  title: `Delete ${name}?`,
  body: `This deletes its settings, its transactions and ${count(counts.messages, "message")}. It cannot be undone.`,
  async run() {
    await change("DELETE", `${pathOf(name)}?revision=${revision}`);
    goOn("#/queues");
    return `${name} is deleted.`;
  },
});
