import { useRead } from "../../hub/hooks";
import { useRoute } from "../../route";
import { Card, Filters, Loaded, Pager, Payload, Preview, Table, Time, numberOf } from "../../ui";
import { PARTITION, pathOf } from "./model";

type Bytes = Partial<Record<`${"key" | "name" | "value"}${"" | "_base64"}`, string | null>>;

interface StreamRecord extends Bytes {
  partition: number;
  offset: number;
  timestamp_ms: number;
  headers: Bytes[];
}

function textOf(holder: Bytes, key: "key" | "name" | "value") {
  const encoded = holder[`${key}_base64`];
  return encoded ? `(base64) ${encoded}` : holder[key];
}

function valueOf({ value, value_base64, headers }: StreamRecord) {
  if (value === null) return <span class="muted">tombstone</span>;
  const carried = { payload: value_base64 ?? value, encoding: value_base64 ? "base64" : "utf8" } as const;
  const details = () => (
    <>
      <Payload of={carried} />
      <Table
        rows={headers}
        empty="It has no header."
        columns={[
          ["Header", (one) => textOf(one, "name")],
          ["Value", (one) => textOf(one, "value"), "wide"],
        ]}
      />
    </>
  );
  return <Preview of={carried} details={details} />;
}

export function Records({ name }: { name: string }) {
  const { partition, from, since, after } = useRoute().query;
  const list = useRead<{ records: StreamRecord[]; more: boolean }>(`${pathOf(name)}/read`, {
    partition: numberOf(partition),
    from: numberOf(from),
    since,
    after,
    max: 25,
  });
  return (
    <Card title="Records">
      <Filters
        fields={[
          PARTITION,
          { name: "from", label: "From offset", type: "number" },
          { name: "since", label: "Since", example: "1h" },
        ]}
      />
      <Loaded from={list}>
        {({ records }) => (
          <Table
            rows={records}
            empty="There is no record from here on."
            columns={[
              ["Value", valueOf, "wide"],
              ["Key", (one) => textOf(one, "key")],
              ["Time", (one) => <Time ms={one.timestamp_ms} />],
              ["Partition", (one) => one.partition, "number"],
              ["Offset", (one) => one.offset, "number"],
            ]}
          />
        )}
      </Loaded>
      <Pager next={list.data?.more ? list.data.next : undefined} />
    </Card>
  );
}
