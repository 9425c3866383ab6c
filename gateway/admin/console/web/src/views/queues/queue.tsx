import { useWatch } from "../../hub/hooks";
import { may, ownScope } from "../../hub/session";
import { bytes } from "../../text/format";
import { Action, Card, Facts, Loaded, Text, Time, View } from "../../ui";
import type { Sink } from "../sinks/sinks";
import { purge, remove, rewind, send } from "./actions";
import { Browse } from "./browse";
import { Jobs } from "./jobs";
import { type Queue, linkOf, mayOn, pathOf, queueLink } from "./model";
import { Settings } from "./settings";
import { Transactions } from "./transactions";

function Actions({ queue }: { queue: Queue }) {
  const manages = mayOn(queue, "manage");
  return (
    <>
      {mayOn(queue, "send") && (
        <Action label="Send" ask={() => send(pathOf(queue.name), queue.name, !!queue.deduplicate_by_content)} />
      )}
      {manages && <Action label="Rewind" ask={() => rewind(queue)} />}
      {manages && <Action label="Purge" look="danger" ask={() => purge(queue.name)} />}
      {manages && !queue.declared.length && <Action label="Delete" look="danger" ask={() => remove(queue)} />}
    </>
  );
}

function Counts({ queue: { name, counts, oldest_sent_at_ms, dead_letter } }: { queue: Queue }) {
  const [, kind, id] = /^parked\.(rule|sink|queue)\.(.+)/.exec(name) ?? [];
  return (
    <Facts
      look="tiles"
      of={{
        Ready: counts.ready,
        Leased: counts.leased,
        Delayed: counts.delayed,
        "Behind their key": counts.behind || null,
        "Kept for a rewind": counts.kept || null,
        Size: bytes(counts.bytes),
        "Oldest is from": oldest_sent_at_ms ? <Time ms={oldest_sent_at_ms} /> : "–",
        "Given up": counts.dead_lettered,
        "Dead letters go to": queueLink(dead_letter),
        "Parked by": queueLink(id && (kind === "queue" ? id : `${kind}:${id}`)),
      }}
    />
  );
}

/** A queue that a sink, a rule or another queue names comes into being with its first message. */
function Unborn({ name }: { name: string }) {
  const { data, error } = useWatch<{ sinks: Sink[] }>(may("platform") && "/v1/sinks");
  const sink = data?.sinks.find((one) => one.dead_letter === name || one.parking_queue === name);
  const text = sink
    ? `There are no dead letters. What the sink ${sink.id} gives up will be here.`
    : "No queue has this name yet. It appears when it is created or gets its first message.";
  return (
    <View title={name} parent={["Queues", "#/queues"]}>
      <Card>
        <p class="empty">{may("platform") && !data && !error ? "Loading…" : <Text of={text} />}</p>
      </Card>
    </View>
  );
}

export function OneQueue({ name, tab }: { name: string; tab?: string }) {
  const answer = useWatch<Queue>(pathOf(name));
  const link = linkOf(name);
  if (answer.error?.status === 404) return <Unborn name={name} />;
  return (
    <View
      title={name}
      parent={["Queues", "#/queues"]}
      actions={answer.data && <Actions queue={answer.data} />}
      tabs={[
        ["Messages", link],
        ["Settings", `${link}/settings`],
        !ownScope() && ["Jobs", `${link}/jobs`],
        !ownScope() && ["Transactions", `${link}/transactions`],
      ]}
    >
      <Loaded from={answer}>
        {(queue) => (
          <>
            {tab === "settings" ? <Settings queue={queue} /> : <Counts queue={queue} />}
            {tab === "jobs" && <Jobs queue={queue} />}
            {tab === "transactions" && <Transactions queue={queue} />}
            {!tab &&
              (mayOn(queue, "receive") ? (
                <Browse queue={queue} />
              ) : (
                <p class="empty">Your role may not see the messages of this queue.</p>
              ))}
          </>
        )}
      </Loaded>
    </View>
  );
}
