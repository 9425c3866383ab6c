// The fields of a sink, made from the hub's description of its kind.
import { useState } from "preact/hooks";
import { Bound, Input, More, Repeat, useDocument } from "../../ui";
import { type Setting, type SinkKind, labelOf } from "./kinds";

const SOURCES: [string, string][] = [
  ["env", "A variable"],
  ["file", "A file"],
];

/** No field takes the secret itself, because rule files are stored, shown and compared. */
function Secret({ name, help, required }: Setting) {
  const { get, set } = useDocument();
  const [from, setFrom] = useState(get([name, "file"]) === undefined ? "env" : "file");
  function choose(next: string) {
    set([name], undefined);
    setFrom(next);
  }
  const [label, example, where] =
    from === "env"
      ? ["Name of the variable", `CAUSEWAY_SINK_${name.toUpperCase()}`, "It begins with CAUSEWAY_SINK_, and is set"]
      : ["Path of the file", `secrets/${name}`, "It lies below the rules_secrets_dir"];
  return (
    <fieldset>
      <legend>{labelOf(name)}</legend>
      <div class="fields">
        <Input name="" label="Read from" options={SOURCES} value={from} hint={help} onInput={choose} />
        <Bound key={from} at={[name, from]} hint={`${where} on every node.`} {...{ label, example, required }} />
      </div>
    </fieldset>
  );
}

function TopicMaps({ name, help }: Setting) {
  return (
    <Repeat at={[name]} label={`Topics ${name}`} noun={`map ${name}`} hint={help} fresh={{}}>
      {(at) => (
        <>
          <Bound at={[...at, "filter"]} label="Filter" example="sensors/#" required />
          <Bound at={[...at, "local_prefix"]} label="Prefix here" example="none" />
          <Bound at={[...at, "remote_prefix"]} label="Prefix there" example="site/7/" />
          <Bound at={[...at, "qos_max"]} label="Top QoS" kind="number" example="2" />
        </>
      )}
    </Repeat>
  );
}

function OneSetting(setting: Setting) {
  const { get, set } = useDocument();
  const { name, type, help, required, choices = [] } = setting;
  const usual = String(setting.default ?? "");
  const label = labelOf(name);
  const field = { at: [name], label, hint: help, required, example: usual };
  switch (type) {
    case "secret":
      return <Secret {...setting} />;
    case "topic_maps":
      return <TopicMaps {...setting} />;
    case "texts":
      return <Bound {...field} label={`${label}, one on each line`} kind="list" />;
    case "number":
      return <Bound {...field} kind="number" />;
    case "choice": {
      const options = choices.map((choice): [string, string] => [choice, choice]);
      return <Bound {...field} options={[["", usual ? `${usual}, the default` : "Choose one"], ...options]} />;
    }
    case "flag": {
      const flip = (on: string) => set([name], !!on === (usual === "true") ? undefined : !!on);
      const value = String(get([name]) ?? usual);
      return (
        <div>
          <Input name="" type="checkbox" label={help} value={value} onInput={flip} />
        </div>
      );
    }
    default:
      return <Bound {...field} />;
  }
}

function Certificates() {
  return (
    <>
      <Bound at={["tls", "ca_file"]} label="File of the CA" example="the system's" />
      <Bound at={["tls", "cert_file"]} label="File of the hub's certificate" example="none" />
      <Bound at={["tls", "key_file"]} label="File of its key" example="none" />
    </>
  );
}

function Tls() {
  const { get, set } = useDocument();
  const on = get(["tls"]) !== undefined;
  const flip = (checked: string) => set(["tls"], checked ? {} : undefined);
  return (
    <div class="fields">
      <div>
        <Input name="" type="checkbox" label="Require TLS" value={String(on)} onInput={flip} />
      </div>
      {on && <Certificates />}
    </div>
  );
}

export function Settings({ kind }: { kind: SinkKind }) {
  return (
    <>
      {kind.settings.map((setting) => (
        <OneSetting key={setting.name} {...setting} />
      ))}
      {kind.settings.some(({ type }) => type === "url") ? (
        <More label="Certificates for https" keys={["tls"]}>
          <Certificates />
        </More>
      ) : (
        <Tls />
      )}
    </>
  );
}

export function Batches({ kind: { batch } }: { kind: SinkKind }) {
  const number = (at: string[], label: string, usual: number | string) => (
    <Bound at={at} label={label} kind="number" example={String(usual)} />
  );
  return (
    <More label="Batches and retries" keys={["batch", "retry", "timeout_ms", "connections"]}>
      {number(["batch", "max_items"], "Items in a batch at most", batch.max_items)}
      {number(["batch", "max_bytes"], "Bytes in a batch at most", batch.max_bytes)}
      {number(["batch", "wait_ms"], "Wait for more, in ms", batch.wait_ms)}
      {number(["retry", "max_attempts"], "Attempts at most", "no limit")}
      {number(["retry", "max_age_s"], "Give up after, in seconds", 604_800)}
      {number(["timeout_ms"], "Timeout in ms", 30_000)}
      {number(["connections"], "Connections", 1)}
    </More>
  );
}
