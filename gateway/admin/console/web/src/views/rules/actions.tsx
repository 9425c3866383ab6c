// The actions of a rule as fields (docs/formats/rule-file.md, "Actions").
import { words } from "../../text/format";
import { type Path, withValue } from "../../text/json";
import { Action, Bound, Input, Repeat, useDocument } from "../../ui";
import { addSink } from "../sinks/form";
import { type SinkKind, labelOf } from "../sinks/kinds";
import type { Entry } from "./entries";

/** The sinks in force, and the kinds that the hub describes. */
export interface Known {
  sinks: Entry[];
  kinds: SinkKind[];
}

const KINDS: [string, string][] = [
  ["queue", "Put into a queue"],
  ["stream", "Append to a stream"],
  ["republish", "Publish to a topic"],
  ["shadow", "Update a shadow"],
  ["reject", "Reject the publish"],
  ["http", "Send to an HTTP sink"],
  ["file", "Write to a file sink"],
  ["console", "Print to a console sink"],
];

const PARTS: [string, string][] = [
  ["", "Choose one"],
  ["desired", "Desired"],
  ["reported", "Reported"],
];

function Templates({ at, of }: { at: Path; of: SinkKind }) {
  const map = of.action_map;
  return (
    <>
      {of.action_keys.map((key) => (
        <Bound at={[...at, key]} label={labelOf(key)} />
      ))}
      <Bound at={[...at, "key"]} label="Key" example="${device}" />
      {map && (
        <Bound at={[...at, map]} label={`${labelOf(map)}, one on each line`} kind="pairs" example="site: ${site}" />
      )}
    </>
  );
}

function Target({ at, kind, sinks }: { at: Path; kind: string; sinks: Entry[] }) {
  if (kind === "queue" || kind === "stream")
    return (
      <>
        <Bound at={[...at, "name"]} label={words(kind)} required />
        <Bound at={[...at, "key"]} label="Key" example="${device}" />
      </>
    );
  if (kind === "republish")
    return (
      <>
        <Bound at={[...at, "topic"]} label="To topic" example="alarm/${device}" required />
        <Bound at={[...at, "qos"]} label="QoS" kind="number" example="that of the message" />
        <Bound at={[...at, "retain"]} label="Retain" kind="flag" />
      </>
    );
  if (kind === "reject") return <Bound at={[...at, "reason"]} label="Reason for the device" example="${why}" />;
  if (kind === "shadow")
    return (
      <>
        <Bound at={[...at, "device"]} label="Of the device" example="${product}/${device}" required />
        <Bound at={[...at, "part"]} label="Part" options={PARTS} required />
        <Bound at={[...at, "name"]} label="Name of the shadow" example="none" />
      </>
    );
  const names = sinks.filter(({ value }) => (value.type ?? "http") === kind).map(({ name }) => name);
  return (
    <>
      <Bound
        at={[...at, "sink"]}
        label="Sink"
        options={[
          ["", names.length ? "Choose one" : "There is none yet"],
          ...names.map((name): [string, string] => [name, name]),
        ]}
        required
      />
      {kind === "http" && <Bound at={[...at, "path"]} label="Path behind its URL" example="/hot/${device}" />}
      <div class="beside">
        <Action label="New sink" ask={() => addSink(kind)} />
      </div>
    </>
  );
}

function OneAction({ at, known: { sinks, kinds } }: { at: Path; known: Known }) {
  const { get, reshape } = useDocument();
  const options = [...KINDS, ...kinds.map(({ type, title }): [string, string] => [type, `Send to ${title}`])];
  const kind = options.find(([key]) => get([...at, key]))?.[0];
  const described = kinds.find(({ type }) => type === kind);
  if (!kind) return <p>Only the JSON shows this action.</p>;
  const become = (key: string) => reshape((text) => withValue(text, at, { [key]: {} }));
  return (
    <>
      <Input name="" label="Action" options={options} value={kind} onInput={become} />
      <Target at={[...at, kind]} kind={kind} sinks={sinks} />
      {described && <Templates at={[...at, kind]} of={described} />}
      {described?.json_only ? (
        <Bound
          at={[...at, kind, "body"]}
          label="Fields, one on each line"
          kind="pairs"
          example="all of the output, or temp: ${t}"
        />
      ) : (
        kind !== "reject" && (
          <Bound at={[...at, kind, "body"]} label="Body" kind="lines" example="the whole output, as JSON" />
        )
      )}
    </>
  );
}

export function Actions({ list, label, noun, known }: { list: string; label: string; noun: string; known: Known }) {
  return (
    <Repeat at={[list]} label={label} noun={noun} fresh={{ queue: {} }}>
      {(at) => <OneAction at={at} known={known} />}
    </Repeat>
  );
}
