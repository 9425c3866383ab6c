// The settings of a queue: how each kind is shown, edited and sent.
import { type Refusal, change, request } from "../../hub/request";
import { type Setting, QUEUE_SETTINGS } from "../../hub/settings";
import { goOn } from "../../route";
import { bytes, duration } from "../../text/format";
import {
  type Field,
  type Question,
  type Values,
  Action,
  Card,
  Facts,
  Notice,
  confirming,
  jsonOf,
  listOf,
} from "../../ui";
import { type Queue, linkOf, mayOn, pathOf } from "./model";

const HINTS: Record<string, string> = {
  visibility_timeout_s: "How long a received message stays hidden. Empty means 30.",
  retry_s: "The waits after each attempt, with commas. The last repeats.",
  push: 'Such as {"url": "https://example.com/jobs"}.',
  rights: 'Such as {"token:0a1b2c3d4e5f": ["receive"]}.',
};

const GROUPS = ["Delivery", "Retries", "Storage", "Transactions", "Endpoints", "Ownership"];

const settingsOf = (group: string) => QUEUE_SETTINGS.filter((setting) => setting[4] === group);

/** As it stands in a field; empty if it is not set. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.join(", ");
  if (value && typeof value === "object") return Object.keys(value).length ? JSON.stringify(value) : "";
  return value ? String(value) : "";
}

function display([, , kind, unset]: Setting, value: unknown) {
  if (!textOf(value)) return <span class="muted">{kind === "flag" ? "no" : unset}</span>;
  if (kind === "seconds" || kind === "schedule") return [value as number].flat().map(duration).join(", ");
  if (kind === "bytes") return bytes(value as number);
  return kind === "flag" ? "yes" : kind === "count" ? (value as number) : textOf(value);
}

function fieldOf([name, label, kind, unset]: Setting, queue?: Queue): Field {
  const hint = HINTS[name];
  const isNumber = kind === "seconds" || kind === "bytes" || kind === "count";
  const unit = kind === "bytes" ? " in bytes" : name.endsWith("_s") ? " in seconds" : "";
  return {
    name,
    label: label + unit,
    type: isNumber ? "number" : kind === "flag" ? "checkbox" : kind === "json" ? "lines" : undefined,
    hint,
    example: hint ? "" : unset,
    value: textOf(queue?.[name]),
    disabled: queue?.declared.includes(name),
    trim: kind === "text",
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
  const settings = ["Retries", "Delivery"].flatMap(settingsOf);
  return {
    title: "New queue",
    body: "Only the name is needed. The queue's page has these settings and more.",
    submit: "Create",
    fields: [
      { name: "name", label: "Name", required: true, trim: true },
      ...settings.map((setting) => fieldOf(setting)),
    ],
    async run({ name = "", ...values }) {
      // A queue that its first message has made still has revision 0, so the PUT alone would change its settings.
      const exists = await request("GET", pathOf(name)).catch((problem: Refusal) => {
        if (problem.status === 0 || problem.status >= 500) throw problem;
      });
      if (exists) throw new Error(`${name} exists already. Choose another name.`);
      const create = async (query = "") => {
        await change("PUT", `${pathOf(name)}?revision=0${query}`, changesOf(settings, values));
        goOn(linkOf(name));
        return "The queue is created.";
      };
      return create().catch((problem: Refusal): Question => {
        if (problem.body?.code !== "similar_name") throw problem;
        const body = `${problem.message.replace(/:[^:]*$/, "")}.`;
        return { title: "Have both queues?", body, submit: "Create", run: () => create("&allow_similar=true") };
      });
    },
  };
}

const edit = (queue: Queue, group: string, settings: Setting[]): Question => ({
  title: `${group} of ${queue.name}`,
  submit: "Save",
  fields: settings.map((setting) => fieldOf(setting, queue)),
  run: (values) =>
    confirming(`${pathOf(queue.name)}?revision=${queue.revision}`, (path) =>
      change("PATCH", path, changesOf(settings, values, queue)).then(() => "Saved."),
    ),
});

export function Settings({ queue }: { queue: Queue }) {
  return (
    <>
      <Notice>
        {queue.declared.length > 0 &&
          "A rule file declares this queue. The settings that it writes can only be changed there."}
      </Notice>
      <div class="columns">
        {GROUPS.map((group) => (
          <Card
            title={group}
            actions={
              mayOn(queue, "manage") && (
                <Action label={`Edit ${group.toLowerCase()}`} ask={() => edit(queue, group, settingsOf(group))} />
              )
            }
          >
            <Facts
              of={Object.fromEntries(
                settingsOf(group).map((setting) => [setting[1], display(setting, queue[setting[0]])]),
              )}
            />
          </Card>
        ))}
      </div>
    </>
  );
}
