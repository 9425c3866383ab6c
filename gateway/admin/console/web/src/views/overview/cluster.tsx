// The view of the cluster: its nodes, its sets, and what has become of every message.
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { bytes, count, duration, number } from "../../text/format";
import { type Column, Badge, Card, Facts, Loaded, Manual, Name, Table, Text, View } from "../../ui";
import { Balance } from "./balance";
import { Campuses } from "./campus";
import { type Growth, GROWTH, GrowthButton, Progress } from "./growth";
import { type Fsync, type Node, type Replica, type Summary, Charts, Health } from "./summary";

/** A disk that hangs completes no fsync, and must not look idle. */
function latencyOf({ mean_ms, waiting_ms }: Fsync) {
  if (waiting_ms >= 1000) return <Badge tone="bad">waits {duration(waiting_ms / 1000)}</Badge>;
  return mean_ms === null ? "idle" : duration(mean_ms / 1000);
}

function stateOf(node: Node) {
  if (!node.alive) return <Badge tone="bad">silent</Badge>;
  if (node.disk_low) return <Badge tone="bad">disk low</Badge>;
  return node.draining ? <Badge tone="warn">draining</Badge> : <Badge tone="good">up</Badge>;
}

type Resources = { name: string } & Record<
  "cpu_cores_used" | "cpu_cores" | "memory_bytes" | "memory_limit_bytes" | "disk_free_bytes" | "disk_total_bytes",
  number
>;

const FULL = 0.9;

function Usage({ what, share, text }: { what: string; share: number; text: string }) {
  return (
    <div class="usage">
      {number(Math.round(100 * (share || 0)))} %<meter aria-label={what} value={share || 0} high={FULL} optimum={0} />
      <small>{text}</small>
    </div>
  );
}

const USAGES: Record<string, (of: Resources) => [share: number, text: string]> = {
  CPU: (of) => [of.cpu_cores_used / of.cpu_cores, `of ${count(of.cpu_cores, "core")}`],
  Memory: (of) => [
    of.memory_bytes / of.memory_limit_bytes,
    `${bytes(of.memory_bytes)} of ${bytes(of.memory_limit_bytes)}`,
  ],
  Disk: (of) => [1 - of.disk_free_bytes / of.disk_total_bytes, `${bytes(of.disk_free_bytes)} free`],
};

function Nodes({ nodes }: Summary) {
  const resources = useWatch<{ nodes: Resources[] }>("/v1/cluster/resources").data?.nodes;
  const usages = Object.entries(USAGES).map(([what, read]): Column<Node> => [
    what,
    (node) => {
      const figures = resources?.find(({ name }) => name === node.name);
      if (!figures) return "–";
      const [share, text] = read(figures);
      return <Usage what={`${what} of ${node.name}`} share={share} text={text} />;
    },
  ]);
  return (
    <Card title="Nodes">
      <Table
        rows={nodes}
        id={(node) => node.id}
        empty="No node is known yet."
        columns={[
          [
            "Node",
            (node) => (
              <>
                <Name of={node.name} to={withQuery("#/log", { node: node.name })} /> {stateOf(node)}
                {node.has_links !== false && (
                  <small>
                    <Text of={node.address} />
                  </small>
                )}
              </>
            ),
            "wide",
          ],
          ...usages,
          ["Version", (node) => node.version],
          ["Up for", (node) => node.uptime_s && duration(node.uptime_s), "number"],
          ["Leads", (node) => `${node.leads} of ${node.replicas}`, "number"],
          ["Connections", (node) => node.connections, "number"],
          ["Received/s", (node) => node.rates?.received, "number"],
          ["Fsync latency", (node) => node.fsync && latencyOf(node.fsync), "number"],
        ]}
      />
    </Card>
  );
}

function Sets({ nodes, sets }: Summary) {
  const growth = useWatch<Growth>(GROWTH).data;
  const nameOf = (id: number) => nodes.find((node) => node.id === id)?.name ?? String(id);
  const replica = ({ node, role, lag, alive }: Replica) => (
    <Badge tone={alive ? "plain" : "bad"}>
      {[nameOf(node), role === "learner" && role, alive ? lag > 0 && `${number(lag)} behind` : "silent"]
        .filter(Boolean)
        .join(", ")}
    </Badge>
  );
  return (
    <Card title="Sets" actions={growth && may("cluster") && <GrowthButton {...growth} />}>
      <p class="muted">
        A set is a shard of the hub's data, with its own replicated log.{" "}
        <Manual page="concepts/sets-and-sites.md">Read about sets.</Manual>
      </p>
      {growth && <Progress {...growth} />}
      <Table
        rows={sets}
        empty="No set is known yet."
        columns={[
          ["Set", (set) => (set.set ? `Set ${set.set}` : "Control group"), "wide"],
          ["Leader", (set) => (set.leader ? nameOf(set.leader) : !set.mirror_of && <Badge tone="bad">none</Badge>)],
          ["Replicas", (set) => <div class="actions">{set.replicas.map(replica)}</div>, "wide"],
          ["Slots", (set) => (set.mirror_of ? `mirror of set ${set.mirror_of}` : set.slots), "number"],
          ["Load", (set) => set.load !== undefined && `${Math.round(100 * set.load)} %`, "number"],
          ["Size", (set) => set.bytes && bytes(set.bytes), "number"],
          ["Term", (set) => set.term, "number"],
          ["Committed", (set) => set.commit_index, "number"],
        ]}
      />
    </Card>
  );
}

export function Cluster() {
  const summary = useWatch<Summary>("/v1/overview");
  return (
    <View
      title="Cluster"
      actions={
        summary.data?.cluster && (
          <span class="muted">
            Name: <Name of={summary.data.cluster} />
          </span>
        )
      }
    >
      <Loaded from={summary}>
        {(all) => (
          <>
            <Health {...all} />
            <Campuses />
            <Nodes {...all} />
            <Sets {...all} />
            <Facts
              look="tiles"
              of={{
                "Fsync latency": latencyOf(all.fsync),
                Sessions: all.totals.sessions,
                Subscriptions: all.totals.subscriptions,
                "Retained messages": all.totals.retained,
              }}
            />
            <Charts of={({ fsync_ms }) => ({ "Fsync latency in ms": { "Slowest node": fsync_ms } })} />
            <Balance {...all} />
          </>
        )}
      </Loaded>
    </View>
  );
}
