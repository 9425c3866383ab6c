import { change } from "../../hub/request";
import { STREAM_SETTINGS } from "../../hub/settings";
import { goOn } from "../../route";
import { bytes, duration } from "../../text/format";
import { type Field, type Question, type Values, Action, Card, Facts, confirming } from "../../ui";
import { type Stream, linkOf, mayChangeStreams, pathOf } from "./model";

const NO_LIMIT = "no limit";
const WORDS: Record<string, string> = {
  partition_by: "publisher, topic or prefix",
  retention_kind: "default or written",
};

const FIELDS: Field[] = STREAM_SETTINGS.map(([name, label, kind, unset]) => ({
  name,
  label,
  type: kind === "flag" ? "checkbox" : kind === "lines" ? "lines" : kind === "text" ? undefined : "number",
  example: WORDS[name] ?? (unset || undefined),
  hint: name === "captures" ? "One topic filter a line." : undefined,
  trim: kind === "text",
}));

const isTime = (name: string) => name.endsWith("_ms");
const isSize = (name: string) => name.endsWith("_bytes");

function typed(name: string, value?: unknown): string {
  if (typeof value === "number" && isTime(name)) return String(Math.ceil(value / 1000));
  return [value || value === 0 ? value : ""].flat().join("\n");
}

function parsed({ name, type, example, value = "" }: Field, text = "") {
  const trimmed = (line: string) => (value.split("\n").includes(line) ? line : line.trim());
  if (type === "checkbox") return !!text;
  if (type === "lines") return text.split(/\r?\n/).map(trimmed).filter(Boolean);
  if (type !== "number") return text;
  if (!text) return example ? null : undefined;
  return Number(text) * (isTime(name) ? 1000 : 1);
}

function fieldsOf(settings: Record<string, unknown>): Field[] {
  return FIELDS.map(({ name, label, ...field }) => ({
    ...field,
    name,
    label: label + (isTime(name) ? " in seconds" : isSize(name) ? " in bytes" : ""),
    value: typed(name, settings[name]),
  }));
}

/** Only what was edited, so that the milliseconds which a client of Kafka has set are not rounded. */
const edited = (fields: Field[], values: Values) =>
  Object.fromEntries(
    fields
      .filter(({ name, value }) => (values[name] ?? "") !== value)
      .map((field) => [field.name, parsed(field, values[field.name])]),
  );

export function createStream(): Question {
  const fields = fieldsOf({ partitions: 4, retention_ms: 7 * 86_400_000, delete: true });
  return {
    title: "New stream",
    wide: true,
    submit: "Create",
    fields: [{ name: "name", label: "Name", required: true, trim: true }, ...fields],
    async run({ name = "", ...values }) {
      await change("PUT", `${pathOf(name)}?revision=0`, edited(fields, values));
      goOn(linkOf(name));
      return `${name} is created.`;
    },
  };
}

function edit(stream: Stream): Question {
  const fields = fieldsOf(stream);
  return {
    title: `Settings of ${stream.name}`,
    wide: true,
    submit: "Save",
    fields,
    run: (values) =>
      confirming(pathOf(stream.name), (path) =>
        change("PATCH", path, { ...edited(fields, values), revision: stream.revision }).then(
          () => "The settings are saved.",
        ),
      ),
  };
}

function told(name: string, value: unknown) {
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value !== "number") return [value ?? NO_LIMIT].flat().join(", ");
  return isTime(name) ? duration(value / 1000) : isSize(name) ? bytes(value) : value;
}

export function StreamSettings({ stream }: { stream: Stream }) {
  return (
    <Card
      title="Settings"
      actions={
        stream.declared ? (
          <small>A rule file declares them.</small>
        ) : (
          mayChangeStreams() && <Action label="Edit" ask={() => edit(stream)} />
        )
      }
    >
      <Facts of={Object.fromEntries(FIELDS.map(({ name, label }) => [label, told(name, stream[name])]))} />
    </Card>
  );
}
