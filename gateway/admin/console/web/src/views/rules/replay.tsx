// What the edited files would have made of the messages in a queue, against the rules in force. Nothing is consumed.
import { useState } from "preact/hooks";
import type { Page } from "../../hub/hooks";
import { request } from "../../hub/request";
import { withQuery } from "../../route";
import { count, number } from "../../text/format";
import { type Values, Card, Form, Name, Notice, Preview, Table, Time } from "../../ui";
import { pathOf } from "../queues/model";
import { Lines } from "./diff";
import { check } from "./draft";
import { findEntry } from "./entries";
import type { RuleFile } from "./model";

// What one request takes. Its body may have 1.4 MB by default.
const MESSAGES_MAX = 1000;
const BYTES_MAX = 1_200_000;
const PAGES_MAX = 20;

interface Queued {
  topic?: string;
  clientid?: string;
  sent_at_ms: number;
  payload: string;
  encoding: string;
}

interface Change {
  /** Its place among those sent, from 1. */
  message: number;
  removed: string[];
  added: string[];
}

interface Outcome {
  files: RuleFile[];
  replayed: number;
  changed: (Change & { queued: Queued })[];
  /** Whether any rule has fired, before or after the edits. */
  fires: boolean;
  /** The added and changed rules that have not. */
  idle: string[];
  /** What was left out. */
  gaps: string[];
}

const sizeOf = (value: object) => new Blob([JSON.stringify(value)]).size;

/** The oldest messages, of those kept for a rewind and those that wait. `more`: later ones follow. */
async function read(queue: string, from?: string) {
  const all: Queued[] = [];
  let completeToMs = Infinity;
  for (const kept of ["true", ""]) {
    const some: Queued[] = [];
    let after: string | undefined;
    let pages = 0;
    do {
      const page: Page & { messages: Queued[] } = await request(
        "GET",
        withQuery(`${pathOf(queue)}/messages`, { max: 250, from, kept, after }),
      );
      if (page.missing_sets?.length) throw new Error("A set did not answer, so messages would be missing. Try again.");
      some.push(...page.messages);
      after = page.next;
    } while (after && some.length < MESSAGES_MAX && sizeOf(some) < BYTES_MAX && ++pages < PAGES_MAX);
    // Beyond the end of one list the other alone would have holes.
    if (after) completeToMs = Math.min(completeToMs, some.at(-1)?.sent_at_ms ?? Number.MAX_VALUE);
    all.push(...some);
  }
  return {
    oldest: all.filter((one) => one.sent_at_ms <= completeToMs).sort((a, b) => a.sent_at_ms - b.sent_at_ms),
    more: completeToMs < Infinity,
  };
}

/** A queue does not say which device has sent a message. Without its product, no decoder would apply. */
function captured({ topic, clientid = "", sent_at_ms, payload, encoding }: Queued, products: Set<string>) {
  const [, product = "", device] = /^([^/]+)\/([^/]+)$/.exec(clientid) ?? [];
  return {
    topic,
    clientid,
    timestamp: sent_at_ms,
    now: sent_at_ms,
    payload: { [encoding === "base64" ? "base64" : "text"]: payload },
    ...(products.has(product) && { product, device }),
  };
}

async function replay(files: RuleFile[], { queue = "", from }: Values): Promise<Outcome> {
  const [{ oldest, more }, { products }, { changes }] = await Promise.all([
    read(queue, from),
    request<{ products: { name: string }[] }>("GET", "/v1/products"),
    check(files),
  ]);
  const names = new Set(products.map(({ name }) => name));
  const usable = oldest.filter(({ topic }) => topic && !/[+#]/.test(topic));
  let bytes = sizeOf(files);
  const messages = usable
    .slice(0, MESSAGES_MAX)
    .map((one) => captured(one, names))
    .filter((one, at) => (bytes += sizeOf(one)) < BYTES_MAX || !at);
  const answer = await request<{ messages: number; changed: Change[]; fired_rules: string[] }>(
    "POST",
    "/v1/rules/replay",
    {
      files,
      messages,
    },
  );
  const gaps = [];
  if (more || answer.messages < usable.length)
    gaps.push("Only the oldest were replayed. Choose a later start, or replay all on the command line.");
  if (usable.length < oldest.length)
    gaps.push(`Left out: ${count(oldest.length - usable.length, "message")} without a topic.`);
  const changed = answer.changed.map((one) => ({ ...one, queued: usable[one.message - 1] as Queued }));
  const idle = [...(changes?.added ?? []), ...(changes?.changed ?? [])].filter(
    (id) => !answer.fired_rules.includes(id) && findEntry(files, "id", id),
  );
  return { files, replayed: answer.messages, changed, fires: answer.fired_rules.length > 0, idle, gaps };
}

function summary({ replayed, changed, fires, idle }: Outcome): string {
  const messages = count(replayed, "message");
  const advice = "Take a queue that holds payloads as they came, on the topics that your rules read.";
  if (!replayed) return "The queue has no message to replay.";
  if (!fires) return `No rule fires for the ${messages}, so your edits were not tested. ${advice}`;
  const untested = idle.length ? `Not tested, because no message makes it fire: ${idle.join(", ")}.` : "";
  if (changed.length) return `${number(changed.length)} of ${messages} would be routed differently. ${untested}`;
  return untested ? `${untested} The other rules route the ${messages} as before.` : `No difference in ${messages}.`;
}

function toneOf({ replayed, changed, fires, idle }: Outcome) {
  if (!replayed) return "plain";
  return changed.length || idle.length || !fires ? "warn" : "good";
}

function Changed({ queued, removed, added }: Outcome["changed"][number]) {
  return (
    <div class="stack tight">
      <p>
        <Name of={queued.topic ?? ""} />{" "}
        <span class="muted">
          <Time ms={queued.sent_at_ms} />
        </span>{" "}
        <Preview of={queued} />
      </p>
      <Lines
        of={[
          ...removed.map((text) => ({ mark: "-" as const, text })),
          ...added.map((text) => ({ mark: "+" as const, text })),
        ]}
      />
    </div>
  );
}

export function Replay({ files }: { files: RuleFile[] }) {
  const [outcome, setOutcome] = useState<Outcome | null>(null);
  async function run(values: Values) {
    setOutcome(null);
    setOutcome(await replay(files, values));
  }
  return (
    <Card title="Replay a queue">
      <Form
        inline
        submit="Replay"
        run={run}
        fields={[
          { name: "queue", label: "Queue", example: "recent", required: true, trim: true },
          { name: "from", label: "Sent since", example: "1h", trim: true },
        ]}
      />
      {outcome ? (
        <>
          {outcome.files !== files && <small>This was before your last edit.</small>}
          <Notice tone={toneOf(outcome)}>{[summary(outcome), ...outcome.gaps].join(" ")}</Notice>
          {outcome.changed.length > 0 && (
            <Table rows={outcome.changed} empty="" atOnce={10} columns={[["Message", Changed, "wide"]]} />
          )}
          <small>
            Only the rules in force make the lines with -, and only yours those with +. Timers and windows that end
            after the last message are not compared.
          </small>
        </>
      ) : (
        <p class="empty">
          See which past messages your edits would route differently. Take a queue that a rule fills with payloads as
          they came. Nothing is consumed, and no action is run.
        </p>
      )}
    </Card>
  );
}
