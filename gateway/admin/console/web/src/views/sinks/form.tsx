// The form of a sink (docs/formats/rule-file.md, "Sink"). Saving it activates a version of the rules.
import { request } from "../../hub/request";
import { pretty, withText, withValue } from "../../text/json";
import { type Question, Bound, Document, Input, More, useDocument } from "../../ui";
import { activateEntry, checkedEntry, entryText, findEntry, insteadOf } from "../rules/entries";
import { type RuleSets, activeFiles } from "../rules/model";

const TYPES: [string, string][] = [
  ["http", "HTTP endpoint"],
  ["file", "File"],
  ["console", "Standard output"],
];

const METHODS = ["PUT", "PATCH", "GET", "DELETE", "POST"].map((method): [string, string] => [method, method]);

/** What the form sets for some types only. The others refuse it. */
const OF_A_TYPE = ["url", "method", "headers", "timeout_ms", "signature", "gzip", "path", "retry"];

function SinkFields({ fresh }: { fresh?: boolean }) {
  const { get, reshape } = useDocument();
  const type = String(get(["type"]) ?? "http");
  const become = (next: string) =>
    reshape((text) => OF_A_TYPE.reduce((rest, key) => withText(rest, [key]), withValue(text, ["type"], next)));
  return (
    <>
      <Bound at={["sink"]} label="Name" required disabled={!fresh} />
      <Input name="" label="Type" options={TYPES} value={type} disabled={!fresh} onInput={become} />
      {type === "file" && (
        <Bound at={["path"]} label="File" hint="A path below the rules_output_dir of the nodes." required />
      )}
      {type === "http" && (
        <>
          <div class="fields">
            <Bound at={["url"]} label="URL" example="https://example.com/hook" required />
          </div>
          <Bound at={["headers"]} label="Headers, one on each line" kind="pairs" example="Authorization: Bearer …" />
        </>
      )}
      <Bound at={["description"]} label="Description" />
      <Bound at={["dead_letter"]} label="Dead-letter queue" example="none" hint="It takes what is given up." />
      <More label="Retries and options" keys={["retry", "method", "timeout_ms", "signature", "gzip", "max_in_flight"]}>
        {type !== "console" && (
          <>
            <Bound at={["retry", "max_attempts"]} label="Attempts at most" kind="number" example="no limit" />
            <Bound at={["retry", "max_age_s"]} label="Give up after, in seconds" kind="number" example="86400" />
          </>
        )}
        <Bound at={["max_in_flight"]} label="In flight at most" kind="number" example="32" />
        {type === "http" && (
          <>
            <Bound at={["method"]} label="Method" options={[["", "POST, the default"], ...METHODS]} />
            <Bound at={["timeout_ms"]} label="Timeout in ms" kind="number" example="10000" />
            <Bound at={["signature", "key"]} label="Sign requests with the key" example="none" />
            <Bound at={["gzip"]} label="Compress with gzip" kind="flag" />
          </>
        )}
      </More>
    </>
  );
}

function sinkForm(text: string, name?: string): Question {
  return {
    title: name ? `Edit ${name}` : "New sink",
    submit: name ? "Save" : "Create",
    wide: true,
    parts: (
      <Document text={text}>
        <SinkFields fresh={!name} />
      </Document>
    ),
    async run({ document }) {
      const sink = checkedEntry(document, "sink");
      const comment = `${name ? "Change" : "Add"} the sink ${sink.name}`;
      return activateEntry({ kind: "sink", name, edit: insteadOf(name && text, sink.text), comment });
    },
  };
}

export const addSink = (type = "http") => sinkForm(pretty({ sink: "", type }));

export async function editSink(name: string): Promise<Question> {
  const sets = await request<RuleSets>("GET", "/v1/rules");
  const text = entryText(findEntry(activeFiles(sets), "sink", name));
  if (!text) throw new Error(sets.evaluated?.files_withheld ?? "The rules in force do not have this sink.");
  return sinkForm(text, name);
}

export const removeSink = (name: string): Question => ({
  title: `Delete the sink ${name}?`,
  body: "No rule may still use it. What it has not delivered waits until a sink has this name again.",
  run: () => activateEntry({ kind: "sink", name, edit: () => undefined, comment: `Delete the sink ${name}` }),
});
