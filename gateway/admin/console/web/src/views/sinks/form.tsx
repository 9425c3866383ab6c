// The form of a sink (docs/formats/rule-file.md, "Sink", and docs/rules/sinks.md). Saving it activates a version of the rules.
import { request } from "../../hub/request";
import { count } from "../../text/format";
import { pretty, withText, withValue } from "../../text/json";
import { type Question, Bound, Document, Input, More, objectOf, useDocument } from "../../ui";
import { editableFiles, readRuleSets } from "../rules/activation";
import { activateEntry, checkedEntry, entryText, findEntry, insteadOf } from "../rules/entries";
import { type SinkKind, type SinkKinds, KINDS_PATH } from "./kinds";
import { ruleLinks, sendersOf } from "./senders";
import { Batches, Settings } from "./settings";

const TYPES: [string, string][] = [
  ["http", "HTTP endpoint"],
  ["file", "File"],
  ["console", "Standard output"],
];

const METHODS = ["PUT", "PATCH", "GET", "DELETE", "POST"].map((method): [string, string] => [method, method]);

/** What outlasts a change of the type. Other keys are refused by some types, or mean something else there. */
const OF_ALL_TYPES = ["sink", "type", "description", "dead_letter"];

function withType(text: string, type: string): string {
  const others = Object.keys(objectOf(text)).filter((key) => !OF_ALL_TYPES.includes(key));
  return others.reduce((rest, key) => withText(rest, [key]), withValue(text, ["type"], type));
}

function Options({ type }: { type: string }) {
  return (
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
  );
}

function SinkFields({ fresh, kinds }: { fresh?: boolean; kinds: SinkKind[] }) {
  const { get, reshape } = useDocument();
  const type = String(get(["type"]) ?? "http");
  const kind = kinds.find((one) => one.type === type);
  const types = [...TYPES, ...kinds.map((one): [string, string] => [one.type, one.title])];
  const become = (next: string) => reshape((text) => withType(text, next));
  return (
    <>
      <Bound at={["sink"]} label="Name" required disabled={!fresh} />
      <Input name="" label="Type" options={types} value={type} disabled={!fresh} onInput={become} />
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
      {kind && <Settings kind={kind} />}
      <Bound at={["description"]} label="Description" />
      <Bound at={["dead_letter"]} label="Dead-letter queue" example="none" hint="It takes what is given up." />
      {kind ? <Batches kind={kind} /> : <Options type={type} />}
    </>
  );
}

/** The files in force, and the text of this sink in them. */
async function lookUp(name: string) {
  const files = editableFiles(await readRuleSets());
  const text = entryText(findEntry(files, "sink", name));
  if (!text) throw new Error("The rules in force do not have this sink.");
  return { files, text };
}

async function sinkForm(text: string, name?: string): Promise<Question> {
  const { kinds } = await request<SinkKinds>("GET", KINDS_PATH);
  return {
    title: name ? `Edit ${name}` : "New sink",
    submit: name ? "Save" : "Create",
    wide: true,
    parts: (
      <Document text={text}>
        <SinkFields fresh={!name} kinds={kinds} />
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

export const editSink = async (name: string) => sinkForm((await lookUp(name)).text, name);

export async function removeSink(name: string, backlog: number): Promise<Question> {
  const { files, text } = await lookUp(name);
  const senders = ruleLinks(sendersOf(files, name));
  if (senders)
    return {
      title: `Rules still send to ${name}`,
      body: <p>Change or delete these first: {senders}</p>,
    };
  return {
    title: `Delete the sink ${name}?`,
    body: backlog
      ? `Its backlog of ${count(backlog, "message")} waits until a sink has this name again.`
      : "It has no backlog.",
    run: () => activateEntry({ kind: "sink", name, edit: insteadOf(text), comment: `Delete the sink ${name}` }),
  };
}
