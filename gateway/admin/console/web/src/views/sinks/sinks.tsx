import { useRead, useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { bytes, count, duration, number, time, words } from "../../text/format";
import { Action, Badge, Card, Facts, Loaded, Notice, View } from "../../ui";
import { linkOf, queueLink } from "../queues/model";
import { type RuleFile, type RuleSets, activeFiles } from "../rules/model";
import { addSink, editSink, removeSink } from "./form";
import { ruleLinks, sendersOf } from "./senders";
import { pause, resume, retry } from "./steering";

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
  /** A node of the last release does not name it. */
  parking_queue?: string;
  failing_for_s: number;
  problem: string;
  last_error: { at_ms: number; node: string; error: string } | null;
  paused: { by: string; at_ms: number } | null;
  /** Of a bridge that takes messages in. */
  incoming?: { state: string; node: string; taken: number; dropped: number };
}

function GivenUp({ sink: { dead_lettered, dead_letter, parking_queue } }: { sink: Sink }) {
  const queue = dead_letter || parking_queue;
  const text = count(dead_lettered, "message");
  return queue ? <a href={linkOf(queue)}>{text}</a> : <>{text}</>;
}

function SinkCard({ sink, files }: { sink: Sink; files: RuleFile[] }) {
  const { last_error: last, paused, incoming } = sink;
  return (
    <Card
      title={sink.id}
      actions={
        <>
          <Badge tone={sink.state === "ok" ? "good" : sink.state === "paused" ? "warn" : "bad"}>
            {sink.state.replace("_", " ")}
          </Badge>
          {may("rules") && sink.state === "failing" && <Action label="Retry now" ask={() => retry(sink.id)} />}
          {may("rules") && paused && <Action label="Resume" look="primary" ask={() => resume(sink)} />}
          {may("rules") && !paused && sink.kind && <Action label="Pause" ask={() => pause(sink.id)} />}
          {may("rules") && sink.kind && (
            <>
              <Action label="Edit" ask={() => editSink(sink.id)} />
              <Action label="Delete" look="danger" ask={() => removeSink(sink.id, sink.backlog)} />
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
            "Rules that send to it": ruleLinks(sendersOf(files, sink.id)),
            Breaker: words(sink.breaker),
            "Paused since": paused && `${time(paused.at_ms)}, by ${paused.by}`,
            "Coming in":
              incoming &&
              `${words(incoming.state)}${incoming.node && ` on ${incoming.node}`}, ${number(incoming.taken)} taken, ${number(incoming.dropped)} dropped`,
            "Failing for": sink.failing_for_s > 0 && duration(sink.failing_for_s),
            "Last error": last && `${last.error} (${time(last.at_ms)} on ${last.node})`,
            "Dead letters go to": queueLink(sink.dead_letter || sink.parking_queue),
            "When that is full": sink.dead_letter && queueLink(sink.parking_queue),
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
            "Given up": sink.dead_lettered && <GivenUp sink={sink} />,
          }}
        />
      </div>
    </Card>
  );
}

export function Sinks() {
  const rules = useRead<RuleSets>(may("rules") && "/v1/rules").data;
  const files = rules ? activeFiles(rules) : [];
  return (
    <View title="Sinks" actions={may("rules") && <Action label="New sink" look="primary" ask={addSink} />}>
      <Loaded from={useWatch<{ sinks: Sink[] }>("/v1/sinks")}>
        {({ sinks }) =>
          sinks.length ? (
            sinks.map((sink) => <SinkCard key={sink.id} sink={sink} files={files} />)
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
