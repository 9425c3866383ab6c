import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { decode, useRoute } from "../../route";
import { bytes } from "../../text/format";
import { Action, Card, Loaded, Table, View } from "../../ui";
import { Backfills } from "./backfills";
import { GroupList, OneGroup } from "./groups";
import { type Stream, mayChangeStreams, streamLink } from "./model";
import { createStream } from "./settings";
import { OneStream } from "./stream";

function StreamList() {
  return (
    <Loaded from={useWatch<{ streams: Pick<Stream, "name" | "partitions" | "counts">[] }>("/v1/streams")}>
      {({ streams }) => (
        <Table
          rows={streams}
          id={(one) => one.name}
          empty="There is no stream yet. Create one, or let a rule fill one."
          columns={[
            ["Stream", (one) => streamLink(one.name), "wide"],
            ["Partitions", (one) => one.partitions, "number"],
            ["Records", (one) => one.counts.retained, "number"],
            ["Size", (one) => bytes(one.counts.bytes), "number"],
            ["Appended", (one) => one.counts.appended, "number"],
          ]}
        />
      )}
    </Loaded>
  );
}

export function Streams() {
  const [root, name, tab] = useRoute().parts;
  if (name) return root === "groups" ? <OneGroup name={decode(name)} /> : <OneStream name={decode(name)} tab={tab} />;
  return (
    <View
      title="Streams"
      tabs={[
        ["Streams", "#/streams"],
        ["Consumer groups", "#/groups"],
        may("platform") && ["Backfills", "#/backfills"],
      ]}
      actions={mayChangeStreams() && <Action label="New stream" look="primary" ask={createStream} />}
    >
      <Card>{root === "groups" ? <GroupList /> : root === "backfills" ? <Backfills /> : <StreamList />}</Card>
    </View>
  );
}
