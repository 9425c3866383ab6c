// What the overview and the view of the cluster share: the answers of /v1/overview, and how both show them.
import { useWatch } from "../../hub/hooks";
import { Card, Notice, Text } from "../../ui";
import { Chart } from "../../ui/chart";

export interface Fsync {
  mean_ms: number | null;
  waiting_ms: number;
}

export interface Node {
  id: number;
  name: string;
  address: string;
  /** False for a node alone, whose `address` is only a placeholder. */
  has_links?: boolean;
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

export interface Replica {
  node: number;
  role: string;
  lag: number;
  alive: boolean;
}

export interface Summary {
  cluster: string;
  health: { status: "ok" | "degraded" | "down"; reasons: string[] };
  alarms: number;
  rates: { received: number; delivered: number };
  fsync: Fsync;
  totals: Record<string, number>;
  balance: Record<string, Record<string, number>>;
  nodes: Node[];
  sets: {
    set: number;
    leader: number;
    term: number;
    commit_index: number;
    replicas: Replica[];
    slots?: number;
    mirror_of?: number;
    load?: number;
    bytes?: number;
  }[];
}

type Samples = Record<
  "time_ms" | "received" | "delivered" | "refused" | "dropped" | "connections" | "fsync_ms",
  number[]
>;

const REASONS_MAX = 10;
const HEALTH = { ok: ["good", "Healthy"], degraded: ["warn", "Degraded"], down: ["bad", "Down"] } as const;

export function Health({ health, alarms }: Summary) {
  const [tone, word] = HEALTH[health.status];
  return (
    <Notice tone={tone}>
      <b>{word}.</b> {!health.reasons.length && "All is well: every node answers, and no alarm is raised."}
      {alarms > 0 && <a href="#/alarms">See the alarms and their remedies.</a>}
      <ul>
        {health.reasons.slice(0, REASONS_MAX).map((reason) => (
          <li>
            <Text of={reason} />
          </li>
        ))}
        {health.reasons.length > REASONS_MAX && <li>There are {health.reasons.length - REASONS_MAX} more.</li>}
      </ul>
    </Notice>
  );
}

/** Charts of the last hour. `of` gives the lines of each, by its title. */
export function Charts({ of }: { of(samples: Samples): Record<string, Record<string, number[]>> }) {
  const samples = useWatch<Samples>("/v1/overview/samples").data;
  if (!samples) return null;
  return (
    <div class="columns thirds">
      {Object.entries(of(samples)).map(([title, lines]) => (
        <Card title={title}>
          {samples.time_ms.length > 1 ? (
            <Chart times={samples.time_ms} lines={lines} />
          ) : (
            <p class="empty">The first samples come within half a minute.</p>
          )}
        </Card>
      ))}
    </div>
  );
}
