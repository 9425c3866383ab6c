import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { encode } from "../../route";
import { bytes, count, duration, number, time, words } from "../../text/format";
import { Action, Badge, Card, Facts, Loaded, Notice, View } from "../../ui";
import { queueLink } from "../queues/model";
import { addSink, editSink, removeSink } from "./form";

export interface Sink {
  id: string;
  kind: string;
  target: string;
  state: "ok" | "paused" | "failing" | "not_configured";
  breaker: string;
  backlog: number;
  backlog_bytes: number;
  oldest_age_s: number;
  in_flight: number;
  delivered: number;
  failed: number;
  dead_lettered: number;
  dead_letter: string;
  failing_for_s: number;
  problem: string;
  last_error: { at_ms: number; node: string; error: string } | null;
  paused: { by: string; at_ms: number } | null;
  /** Of a bridge that takes messages in. */
  incoming?: { state: string; node: string; taken: number; dropped: number };
}

function SinkCard({ sink }: { sink: Sink }) {
  const { last_error: last, paused, incoming } = sink;
  const path = `/v1/sinks/${encode(sink.id)}`;
  const retry = () => ({
    title: `Retry ${sink.id} now?`,
    body: "What waits for its next attempt is tried at once, even if the receiver has asked for a pause.",
    run: () => change("POST", `${path}/retry`).then(() => "The sink tries again."),
  });
  const pause = () => ({
    title: `Pause ${sink.id}?`,
    body: "It delivers nothing until you resume it. What the rules make for it waits, as far as its outbox has room.",
    run: () => change("POST", `${path}/pause`).then(() => "The sink is paused."),
  });
  const resume = () => ({
    title: `Resume ${sink.id}?`,
    body: "It delivers again, and begins with what has waited.",
    run: () => change("POST", `${path}/resume`).then(() => "The sink delivers again."),
  });
  return (
    <Card
      title={sink.id}
      actions={
        <>
          <Badge tone={sink.state === "ok" ? "good" : sink.state === "paused" ? "warn" : "bad"}>
            {sink.state.replace("_", " ")}
          </Badge>
          {may("rules") && sink.state === "failing" && <Action label="Retry now" ask={retry} />}
          {may("rules") && paused && <Action label="Resume" look="primary" ask={resume} />}
          {may("rules") && !paused && sink.kind && <Action label="Pause" ask={pause} />}
          {may("rules") && sink.kind && (
            <>
              <Action label="Edit" ask={() => editSink(sink.id)} />
              <Action label="Delete" look="danger" ask={() => removeSink(sink.id)} />
            </>
          )}
        </>
      }
    >
      <Notice tone="bad">{sink.problem}</Notice>
      <div class="columns">
        <Facts
          of={{
            Kind: sink.kind,
            Target: sink.target,
            Breaker: words(sink.breaker),
            "Paused since": paused && `${time(paused.at_ms)}, by ${paused.by}`,
            "Coming in":
              incoming &&
              `${words(incoming.state)}${incoming.node && ` on ${incoming.node}`}, ${number(incoming.taken)} taken, ${number(incoming.dropped)} dropped`,
            "Failing for": sink.failing_for_s > 0 && duration(sink.failing_for_s),
            "Last error": last && `${last.error} (${time(last.at_ms)} on ${last.node})`,
            "Dead letters go to": queueLink(sink.dead_letter),
          }}
        />
        <Facts
          of={{
            Waiting:
              sink.backlog &&
              `${count(sink.backlog, "message")}, ${bytes(sink.backlog_bytes)}, the oldest for ${duration(sink.oldest_age_s)}`,
            "In flight": sink.in_flight,
            Delivered: sink.delivered,
            "Failed attempts": sink.failed,
            "Given up": sink.dead_lettered,
          }}
        />
      </div>
    </Card>
  );
}

export function Sinks() {
  return (
    <View title="Sinks" actions={may("rules") && <Action label="New sink" look="primary" ask={addSink} />}>
      <Loaded from={useWatch<{ sinks: Sink[] }>("/v1/sinks")}>
        {({ sinks }) =>
          sinks.length ? (
            sinks.map((sink) => <SinkCard key={sink.id} sink={sink} />)
          ) : (
            <Card>
              <p class="empty">
                Rules deliver to sinks: databases, brokers, HTTP endpoints, buckets and files. There is none yet.
              </p>
            </Card>
          )
        }
      </Loaded>
    </View>
  );
}
