// The way of one message (docs/operate/trace.md).
import { useWatch } from "../../hub/hooks";
import { type Query, encode, withQuery } from "../../route";
import { bytes, duration, words } from "../../text/format";
import { Badge, Card, Facts, Loaded, Name, Notice, Text, Time, View } from "../../ui";
import { clientLink } from "../clients/model";
import { queueLink } from "../queues/model";
import { streamLink } from "../streams/model";

export const STATE_TONES = { done: "good", waiting: "warn", failed: "bad", unknown: "plain" } as const;
const OUTCOME_TONES = { ok: "good", skipped: "plain", failed: "bad" } as const;

interface Step {
  outcome: keyof typeof OUTCOME_TONES;
  branch: "" | "subscriber" | "queue" | "stream" | "sink";
  subject: string;
  text: string;
  nodes: { node: string }[];
  after_us: number;
  delay_us: number;
  /** It was recorded when its entry was applied again, so its time is not known. */
  replayed?: boolean;
}

export interface Story {
  id: string;
  trace_id: string;
  client?: string;
  topic?: string;
  qos?: number;
  payload_bytes?: number;
  at_ms: number;
  duration_us: number;
  state: keyof typeof STATE_TONES;
  verdict: string;
  steps: Step[];
  gaps: { text: string }[];
  notes: string[];
}

export function Exports({ query }: { query: Query }) {
  const link = (format: string) => withQuery("./v1/traces/messages", { ...query, format });
  return (
    <>
      <a class="button" href={link("otlp")} download="trace.json">
        Save as OTLP
      </a>
      <a class="button" href={link("jsonl")} download="trace.jsonl">
        Save as JSON lines
      </a>
    </>
  );
}

function headingOf({ branch, subject }: Step) {
  if (!branch) return "Into the hub";
  const links = {
    subscriber: clientLink(subject),
    queue: queueLink(subject),
    stream: streamLink(subject),
    sink: <Name of={subject} to="#/sinks" />,
  };
  return (
    <>
      {words(branch)} {links[branch]}
    </>
  );
}

function Steps({ steps, duration_us }: Story) {
  const share = (us: number) => `${(100 * us) / (duration_us || 1)}%`;
  const branches = new Map<string, Step[]>();
  for (const step of steps) {
    const key = step.branch && `${step.branch} ${step.subject}`;
    branches.set(key, [...(branches.get(key) ?? []), step]);
  }
  return (
    <Card title="Timeline" actions={<small>Each bar is the wait since the step that caused it.</small>}>
      {[...branches.values()].map((branch) => (
        <>
          <h3>{branch[0] && headingOf(branch[0])}</h3>
          <ol class="timeline">
            {branch.map((step) => (
              <li class={OUTCOME_TONES[step.outcome]}>
                <small>{step.replayed ? "unknown" : duration(step.after_us / 1e6)}</small>
                <p>
                  {step.outcome === "failed" && <Badge tone="bad">failed</Badge>} <Text of={step.text} />{" "}
                  <small>on {step.nodes.map(({ node }) => node).join(", ")}</small>
                </p>
                <div class="track">
                  <div style={{ marginLeft: share(step.after_us - step.delay_us), width: share(step.delay_us) }} />
                </div>
                <small>{!step.replayed && `+${duration(step.delay_us / 1e6)}`}</small>
              </li>
            ))}
          </ol>
        </>
      ))}
    </Card>
  );
}

export function Timeline({ id }: { id: string }) {
  return (
    <View title={`Message ${id}`} parent={["Trace", "#/trace"]} actions={<Exports query={{ message: id }} />}>
      <Loaded from={useWatch<Story>(`/v1/traces/messages/${encode(id)}`)}>
        {(story) => (
          <>
            <Notice tone={STATE_TONES[story.state]}>
              <b>{words(story.state)}:</b> <Text of={story.verdict} />
            </Notice>
            {[...story.gaps.map((gap) => gap.text), ...story.notes].map((text) => (
              <Notice tone="warn">{text}</Notice>
            ))}
            <Card>
              <div class="columns">
                <Facts
                  of={{
                    Topic: story.topic && <Name of={story.topic} />,
                    Publisher: clientLink(story.client),
                    Payload: story.payload_bytes !== undefined && `${bytes(story.payload_bytes)} at QoS ${story.qos}`,
                  }}
                />
                <Facts
                  of={{
                    Received: <Time ms={story.at_ms} />,
                    "Until its last step": duration(story.duration_us / 1e6),
                    "Trace id": <Name of={story.trace_id} />,
                  }}
                />
              </div>
            </Card>
            <Steps {...story} />
          </>
        )}
      </Loaded>
    </View>
  );
}
