import { useWatch } from "../../hub/hooks";
import { words } from "../../text/format";
import { Badge, Card, Facts, Loaded, Notice, Text, View } from "../../ui";
import { Chart } from "../../ui/chart";
import { Campuses } from "./campus";
import { type Cluster, type Fsync, Nodes, Sets, latencyOf } from "./cluster";

interface Summary extends Cluster {
  cluster: string;
  health: { status: "ok" | "degraded" | "down"; reasons: string[] };
  alarms: number;
  rates: { received: number; delivered: number };
  fsync: Fsync;
  totals: Record<string, number>;
  balance: Record<string, Record<string, number>>;
}

type Samples = Record<
  "time_ms" | "received" | "delivered" | "refused" | "dropped" | "connections" | "fsync_ms",
  number[]
>;

const REASONS_MAX = 10;
const HEALTH = { ok: ["good", "Healthy"], degraded: ["warn", "Degraded"], down: ["bad", "Down"] } as const;

// In each, the first is the sum of the others.
const BALANCES = {
  publishes: ["received", "accepted", "under_way", "qos0_passed", "refused", "repeated", "unanswered_at_close"],
  ways: ["made", "acknowledged", "pending", "evicted"],
  inboxes: ["made", "acknowledged", "pending", "expired", "evicted", "handed_over", "session_ended"],
  queues: ["made", "acknowledged", "pending", "expired", "evicted", "dead_lettered"],
  sinks: ["made", "delivered", "pending", "evicted", "dead_lettered"],
  streams: ["made", "retained", "pending", "expired", "compacted", "deleted", "dropped"],
};

const LABELS: Record<string, string> = { qos0_passed: "Passed at QoS 0", made: "Enqueued", ways: "Between sets" };

function Health({ health, alarms }: Summary) {
  const [tone, word] = HEALTH[health.status];
  return (
    <Notice tone={tone}>
      <b>{word}.</b> {!health.reasons.length && "Every node answers, and every set has a leader."}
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

function Charts({ time_ms, received, delivered, refused, dropped, connections, fsync_ms }: Samples) {
  const charts = {
    "Messages a second": { In: received, Out: delivered, Refused: refused, Dropped: dropped },
    Connections: { Open: connections },
    "Fsync latency in ms": { "Slowest node": fsync_ms },
  };
  return (
    <div class="columns thirds">
      {Object.entries(charts).map(([title, lines]) => (
        <Card title={title}>
          {time_ms.length > 1 ? (
            <Chart times={time_ms} lines={lines} />
          ) : (
            <p class="empty">The first samples come within half a minute.</p>
          )}
        </Card>
      ))}
    </div>
  );
}

function Balance({ balance, nodes }: Summary) {
  const off = Object.values(balance).some((counts) => counts.unaccounted);
  const { total: lost, ...causes } = balance.lost ?? {};
  const whole = nodes.every((node) => node.rates);
  const label = (key: string) => LABELS[key] ?? words(key);
  return (
    <Card
      title="Loss balance"
      actions={
        lost ? (
          <Badge tone="bad">Messages were lost</Badge>
        ) : off ? (
          <Badge tone="bad">Does not add up</Badge>
        ) : (
          whole && <Badge tone="good">Every message is accounted for</Badge>
        )
      }
    >
      <div class="columns quarters">
        {!!lost && (
          <div>
            <h3>
              <a href="#/alarms">Lost</a>
            </h3>
            <Facts
              look="sums"
              of={{
                "Not cleared": lost,
                ...Object.fromEntries(Object.entries(causes).map(([cause, count]) => [words(cause), count || null])),
              }}
            />
          </div>
        )}
        {Object.entries(BALANCES)
          .filter(([part]) => !["streams", "ways"].includes(part) || balance[part]?.made)
          .map(([part, keys]) => (
            <div>
              <h3>{label(part)}</h3>
              <Facts
                look="sums"
                of={{
                  ...Object.fromEntries(keys.map((key) => [label(key), balance[part]?.[key]])),
                  "Moved by splits": balance[part]?.moved || null,
                  Unaccounted: balance[part]?.unaccounted || null,
                }}
              />
            </div>
          ))}
      </div>
    </Card>
  );
}

export function Overview() {
  const summary = useWatch<Summary>("/v1/overview");
  const samples = useWatch<Samples>("/v1/overview/samples").data;
  return (
    <View title="Overview" actions={summary.data?.cluster && <span class="muted">Cluster {summary.data.cluster}</span>}>
      <Loaded from={summary}>
        {(all) => (
          <>
            <Health {...all} />
            <Campuses />
            <Facts
              look="tiles"
              of={{
                "Received/s": all.rates.received,
                "Delivered/s": all.rates.delivered,
                "Fsync latency": latencyOf(all.fsync),
                Connections: all.totals.connections,
                Sessions: all.totals.sessions,
                "In inboxes": all.totals.inbox_messages,
                "In queues": all.totals.queue_messages,
                "Owed to sinks": all.totals.outbox_messages,
              }}
            />
            {samples && <Charts {...samples} />}
            <Nodes {...all} />
            <Balance {...all} />
            <Sets {...all} />
          </>
        )}
      </Loaded>
    </View>
  );
}
