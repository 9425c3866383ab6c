import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may, session } from "../../hub/session";
import { encode, goOn } from "../../route";
import { type Question, Action, Card, Facts, Loaded, Name, Table, Time, View, numberOf } from "../../ui";
import { type GroupRow, PARTITION, streamLink } from "./model";

interface Group extends Omit<GroupRow, "members"> {
  members: Record<"id" | "client_id" | "host", string>[];
  offsets: (Record<"partition" | "offset" | "end" | "lag" | "committed_at_ms", number> & { stream: string })[];
}

const groupPath = (name: string) => `/v1/consumer-groups/${encode(name)}`;

export function GroupTable({ groups }: { groups: GroupRow[] }) {
  return (
    <Table
      rows={groups}
      id={(one) => one.name}
      empty="There is no consumer group yet. Kafka's clients make them."
      columns={[
        ["Group", (one) => <Name of={one.name} to={`#/groups/${encode(one.name)}`} />, "wide"],
        ["State", (one) => one.state],
        ["Members", (one) => one.members, "number"],
        ["Lag", (one) => one.lag, "number"],
      ]}
    />
  );
}

export function GroupList() {
  return (
    <Loaded from={useWatch<{ groups: GroupRow[] }>("/v1/consumer-groups")}>
      {({ groups }) => <GroupTable groups={groups} />}
    </Loaded>
  );
}

const reset = ({ name, offsets }: Group): Question => ({
  title: `Reset ${name}?`,
  body: "Stop its consumers first.",
  fields: [
    { name: "stream", label: "Stream", required: true, trim: true, value: offsets[0]?.stream },
    PARTITION,
    {
      name: "to",
      label: "Go on at",
      required: true,
      trim: true,
      hint: "start, end, an offset, or a time such as 10m.",
    },
  ],
  async run({ stream, partition, to = "" }) {
    const place = /^\d+$/.test(to) ? { to: Number(to) } : /^\d/.test(to) ? { since: to } : { to };
    await change("POST", `${groupPath(name)}/reset`, {
      stream,
      partition: numberOf(partition),
      ...place,
      confirm: true,
    });
    return `${name} is reset.`;
  },
});

const remove = (name: string): Question => ({
  title: `Delete ${name}?`,
  body: "This deletes its offsets. It cannot be undone.",
  async run() {
    await change("DELETE", groupPath(name));
    goOn("#/groups");
    return `${name} is deleted.`;
  },
});

function Details({ state, lag, offsets, members }: Group) {
  return (
    <>
      <Facts look="tiles" of={{ State: state, Members: members.length, Lag: lag }} />
      <Card title="Offsets">
        <Table
          rows={offsets}
          empty="It has committed nothing."
          columns={[
            ["Stream", (one) => streamLink(one.stream), "wide"],
            ["Committed", (one) => <Time ms={one.committed_at_ms} />],
            ["Partition", (one) => one.partition, "number"],
            ["Offset", (one) => one.offset, "number"],
            ["End", (one) => one.end, "number"],
            ["Lag", (one) => one.lag, "number"],
          ]}
        />
      </Card>
      <Card title="Members">
        <Table
          rows={members}
          empty="It has no member."
          columns={[
            ["Id", (one) => one.id, "wide"],
            ["Client", (one) => one.client_id],
            ["Host", (one) => one.host],
          ]}
        />
      </Card>
    </>
  );
}

export function OneGroup({ name }: { name: string }) {
  const answer = useWatch<Group>(groupPath(name));
  const { data } = answer;
  return (
    <View
      title={name}
      parent={["Consumer groups", "#/groups"]}
      actions={
        data &&
        may("streams") &&
        session.value?.role !== "read-only" && (
          <>
            <Action label="Reset" ask={() => reset(data)} />
            <Action label="Delete" look="danger" ask={() => remove(name)} />
          </>
        )
      }
    >
      <Loaded from={answer}>{(group) => <Details {...group} />}</Loaded>
    </View>
  );
}
