// What has become of every message.
import { words } from "../../text/format";
import { Badge, Card, Facts } from "../../ui";
import type { Summary } from "./summary";

// In each, the first is the sum of the others.
const BALANCES = {
  publishes: ["received", "accepted", "under_way", "qos0_passed", "refused", "repeated", "unanswered_at_close"],
  ways: ["made", "acknowledged", "pending", "evicted"],
  inboxes: ["made", "acknowledged", "pending", "expired", "evicted", "handed_over", "session_ended"],
  queues: ["made", "acknowledged", "pending", "expired", "evicted", "dead_lettered"],
  sinks: ["made", "delivered", "pending", "evicted", "dead_lettered"],
  streams: ["made", "retained", "pending", "expired", "compacted", "deleted", "dropped"],
};

const LABELS: Record<string, string> = {
  under_way: "In flight",
  qos0_passed: "Passed at QoS 0",
  made: "Enqueued",
  ways: "Between sets",
};

export function Balance({ balance, nodes }: Summary) {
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
      <div class="columns fifths">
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
