import { withQuery } from "../../route";
import { duration, number } from "../../text/format";
import { Badge, Card, Name, Table } from "../../ui";

export interface Fsync {
  mean_ms: number | null;
  waiting_ms: number;
}

interface Node {
  id: number;
  name: string;
  address: string;
  version: string;
  alive: boolean;
  draining: boolean;
  disk_low: boolean;
  replicas: number;
  leads: number;
  uptime_s?: number;
  connections?: number;
  rates?: { received: number };
  fsync?: Fsync;
}

interface Replica {
  node: number;
  role: string;
  lag: number;
  alive: boolean;
}

export interface Cluster {
  nodes: Node[];
  sets: { set: number; leader: number; term: number; commit_index: number; replicas: Replica[] }[];
}

/** A disk that hangs completes no fsync, and must not look idle. */
export function latencyOf({ mean_ms, waiting_ms }: Fsync) {
  if (waiting_ms >= 1000) return <Badge tone="bad">waits {duration(waiting_ms / 1000)}</Badge>;
  return mean_ms === null ? "idle" : duration(mean_ms / 1000);
}

function stateOf(node: Node) {
  if (!node.alive) return <Badge tone="bad">silent</Badge>;
  if (node.disk_low) return <Badge tone="bad">disk low</Badge>;
  return node.draining ? <Badge tone="warn">draining</Badge> : <Badge tone="good">up</Badge>;
}

export function Nodes({ nodes }: Cluster) {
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
              </>
            ),
            "wide",
          ],
          ["Address", (node) => node.address, "wide"],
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

export function Sets({ nodes, sets }: Cluster) {
  const nameOf = (id: number) => nodes.find((node) => node.id === id)?.name ?? String(id);
  const replica = ({ node, role, lag, alive }: Replica) => (
    <Badge tone={alive ? "plain" : "bad"}>
      {[nameOf(node), role === "learner" && role, alive ? lag > 0 && `${number(lag)} behind` : "silent"]
        .filter(Boolean)
        .join(", ")}
    </Badge>
  );
  return (
    <Card title="Sets">
      <Table
        rows={sets}
        empty="No set is known yet."
        columns={[
          ["Set", (set) => (set.set ? `Set ${set.set}` : "Control group"), "wide"],
          ["Leader", (set) => (set.leader ? nameOf(set.leader) : <Badge tone="bad">none</Badge>)],
          ["Replicas", (set) => <div class="actions">{set.replicas.map(replica)}</div>, "wide"],
          ["Term", (set) => set.term, "number"],
          ["Committed", (set) => set.commit_index, "number"],
        ]}
      />
    </Card>
  );
}
