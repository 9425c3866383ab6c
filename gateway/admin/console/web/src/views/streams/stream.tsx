import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { goOn } from "../../route";
import { bytes, count } from "../../text/format";
import { type Question, PAYLOAD_FIELDS, Action, Card, Facts, Loaded, Table, Time, View, numberOf } from "../../ui";
import { GroupTable } from "./groups";
import { type Stream, PARTITION, linkOf, mayChangeStreams, pathOf } from "./model";
import { Records } from "./records";
import { StreamSettings } from "./settings";

const append = ({ name }: Stream): Question => ({
  title: `Append to ${name}`,
  wide: true,
  fields: [...PAYLOAD_FIELDS, { name: "key", label: "Key", trim: true, apiKey: "records[0].key" }],
  run: ({ payload = "", encoding, key }) =>
    change("POST", `${pathOf(name)}/records`, {
      records: [{ key, [encoding === "base64" ? "value_base64" : "value"]: payload }],
    }).then(() => "The record is stored."),
});

const truncate = ({ name }: Stream): Question => ({
  title: `Truncate ${name}?`,
  body: "This deletes all records, or those that you choose. It cannot be undone.",
  fields: [PARTITION, { name: "before", label: "Before offset", example: "all", type: "number" }],
  run: ({ partition, before }) =>
    change("POST", `${pathOf(name)}/truncate`, {
      partition: numberOf(partition),
      before: numberOf(before),
      confirm: true,
    }).then(() => `${name} is truncated.`),
});

const remove = ({ name, revision, counts }: Stream): Question => ({
  title: `Delete ${name}?`,
  body: `This deletes its settings and ${count(counts.retained, "record")}. It cannot be undone.`,
  async run() {
    await change("DELETE", `${pathOf(name)}?revision=${revision}`);
    goOn("#/streams");
    return `${name} is deleted.`;
  },
});

function Summary({ name, counts, publish_topic, groups, offsets, gives_way, reaches_back_to_ms }: Stream) {
  const { data } = useWatch<Record<"published" | "behind" | "unfit" | "missed", number>>(
    !!publish_topic && may("platform") && `${pathOf(name)}/publishing`,
  );
  return (
    <>
      <Facts
        look="tiles"
        of={{
          Records: counts.retained,
          Size: bytes(counts.bytes),
          "Reaches back to": reaches_back_to_ms && <Time ms={reaches_back_to_ms} />,
          Appended: counts.appended,
          Expired: counts.expired,
          Compacted: counts.compacted || null,
          Deleted: counts.deleted || null,
          Published: data?.published,
          "To publish": data?.behind,
          "Not published": data && data.unfit + data.missed,
        }}
      />
      {gives_way && <p>No retention is written, so records that every group has read give way when room is needed.</p>}
      <Card title="Consumer groups">
        <GroupTable groups={groups} />
      </Card>
      <Card title="Partitions">
        <Table
          rows={offsets}
          empty="No set has answered."
          columns={[
            ["Partition", (one) => String(one.partition)],
            ["Set", (one) => one.set],
            ["Oldest is from", (one) => <Time ms={one.oldest_at_ms} />],
            ["Start", (one) => one.start, "number"],
            ["End", (one) => one.end, "number"],
            ["Records", (one) => one.counts.retained, "number"],
            ["Size", (one) => bytes(one.counts.bytes), "number"],
          ]}
        />
      </Card>
    </>
  );
}

export function OneStream({ name, tab }: { name: string; tab?: string }) {
  const answer = useWatch<Stream>(pathOf(name));
  const { data } = answer;
  const link = linkOf(name);
  return (
    <View
      title={name}
      parent={["Streams", "#/streams"]}
      actions={
        data &&
        mayChangeStreams() && (
          <>
            <Action label="Append" ask={() => append(data)} />
            <Action label="Truncate" look="danger" ask={() => truncate(data)} />
            {!data.declared && <Action label="Delete" look="danger" ask={() => remove(data)} />}
          </>
        )
      }
      tabs={[["Status", link], may("streams") && ["Records", `${link}/records`], ["Settings", `${link}/settings`]]}
    >
      <Loaded from={answer}>
        {(stream) =>
          tab === "settings" ? (
            <StreamSettings stream={stream} />
          ) : tab ? (
            <Records name={name} />
          ) : (
            <Summary {...stream} />
          )
        }
      </Loaded>
    </View>
  );
}
