// The settings of a queue: one table says how each is shown, edited and sent.
import { change } from "../../hub/request";
import { go } from "../../route";
import { bytes, duration } from "../../text/format";
import { type Field, type Question, type Values, Action, Card, Facts, Notice, jsonOf, listOf } from "../../ui";
import { type Queue, linkOf, mayOn, pathOf } from "./model";

type Kind = "seconds" | "bytes" | "count" | "text" | "flag" | "schedule" | "json";
type Setting = [name: string, label: string, kind: Kind, unset: string, hint?: string];

const DELIVERY: Setting[] = [
  ["visibility_timeout_s", "Lease", "seconds", "0 s", "How long a received message stays hidden. Empty means 30."],
  ["delay_s", "Delay", "seconds", "none"],
  ["wait_s", "Long poll", "seconds", "none"],
  ["ordered", "In order by key", "flag", "no"],
  ["deduplicate_by_content", "Deduplicate by content", "flag", "no"],
  ["spread", "Spread over the sets", "flag", "no"],
  ["standby", "Standby set", "flag", "no"],
];

const RETRIES: Setting[] = [
  [
    "retry_s",
    "Retry schedule",
    "schedule",
    "1, 2, 4 … 512 s",
    "The waits after each attempt, with commas. The last repeats.",
  ],
  ["max_receive_count", "Attempts at most", "count", "no limit"],
  ["dead_letter", "Dead letters go to", "text", "nowhere"],
];

const GROUPS: Record<string, Setting[]> = {
  Delivery: DELIVERY,
  Retries: RETRIES,
  Storage: [
    ["retention_s", "Retention", "seconds", "until acknowledged"],
    ["rewind_s", "Keep for a rewind", "seconds", "nothing"],
    ["max_messages", "Messages in each set", "count", "the hub's limit"],
    ["max_bytes", "Size in each set", "bytes", "the hub's limit"],
    ["max_message_bytes", "Largest payload", "bytes", "any"],
  ],
  Transactions: [
    ["check_after_s", "Check back after", "seconds", "30 s"],
    ["max_checks", "Check-backs at most", "count", "no limit"],
    ["transaction_timeout_s", "Roll back after", "seconds", "never"],
  ],
  Endpoints: [
    ["push", "Push to", "json", "nowhere", 'Such as {"url": "https://example.com/jobs"}.'],
    ["check", "Check back at", "json", "nowhere"],
  ],
  Ownership: [
    ["description", "Description", "text", "none"],
    ["owner", "Owner", "text", "nobody"],
    ["rights", "Rights of apps", "json", "none", 'Such as {"token:0a1b2c3d4e5f": ["receive"]}.'],
    ["labels", "Labels", "json", "none"],
  ],
};

/** As it stands in a field; empty if it is not set. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.join(", ");
  if (value && typeof value === "object") return Object.keys(value).length ? JSON.stringify(value) : "";
  return value ? String(value) : "";
}

function display([, , kind, unset]: Setting, value: unknown) {
  if (!textOf(value)) return <span class="muted">{unset}</span>;
  if (kind === "seconds" || kind === "schedule") return [value as number].flat().map(duration).join(", ");
  if (kind === "bytes") return bytes(value as number);
  return kind === "flag" ? "yes" : kind === "count" ? (value as number) : textOf(value);
}

function fieldOf([name, label, kind, unset, hint]: Setting, queue?: Queue): Field {
  const types = {
    seconds: "number",
    bytes: "number",
    count: "number",
    flag: "checkbox",
    json: "lines",
    text: undefined,
    schedule: undefined,
  } as const;
  const unit = kind === "bytes" ? " in bytes" : name.endsWith("_s") ? " in seconds" : "";
  return {
    name,
    label: label + unit,
    type: types[kind],
    hint,
    example: hint ? "" : unset,
    value: textOf(queue?.[name]),
    disabled: queue?.declared.includes(name),
  };
}

/** Null stands for the default. What is no number stays text, for the hub to refuse. */
function valueOf([, label, kind]: Setting, text?: string): unknown {
  if (!text) return null;
  if (kind === "schedule") return listOf(text).map((item) => (/^\d+$/.test(item) ? Number(item) : item));
  if (kind === "json") return jsonOf(label, text);
  return kind === "flag" ? true : kind === "text" ? text : Number(text);
}

function changesOf(settings: Setting[], values: Values, queue?: Queue) {
  const changed = settings.filter(
    ([name]) => !queue?.declared.includes(name) && (values[name] ?? "") !== textOf(queue?.[name]),
  );
  return Object.fromEntries(changed.map((setting) => [setting[0], valueOf(setting, values[setting[0]])]));
}

export function createQueue(): Question {
  const settings = [...RETRIES, ...DELIVERY];
  return {
    title: "New queue",
    body: "Only the name is needed. The queue's page has these settings and more.",
    submit: "Create",
    fields: [{ name: "name", label: "Name", required: true }, ...settings.map((setting) => fieldOf(setting))],
    async run({ name = "", ...values }) {
      await change("PUT", `${pathOf(name)}?revision=0`, changesOf(settings, values));
      go(linkOf(name));
      return "The queue is created.";
    },
  };
}

const edit = (queue: Queue, group: string, settings: Setting[]): Question => ({
  title: `${group} of ${queue.name}`,
  submit: "Save",
  fields: settings.map((setting) => fieldOf(setting, queue)),
  run: (values) =>
    change("PATCH", `${pathOf(queue.name)}?revision=${queue.revision}`, changesOf(settings, values, queue)).then(
      () => "Saved.",
    ),
});

export function Settings({ queue }: { queue: Queue }) {
  return (
    <>
      <Notice>
        {queue.declared.length > 0 &&
          "A rule file declares this queue. The settings that it has can only be changed there."}
      </Notice>
      <div class="columns">
        {Object.entries(GROUPS).map(([group, settings]) => (
          <Card
            title={group}
            actions={
              mayOn(queue, "manage") && (
                <Action label={`Edit ${group.toLowerCase()}`} ask={() => edit(queue, group, settings)} />
              )
            }
          >
            <Facts
              of={Object.fromEntries(settings.map((setting) => [setting[1], display(setting, queue[setting[0]])]))}
            />
          </Card>
        ))}
      </div>
    </>
  );
}
