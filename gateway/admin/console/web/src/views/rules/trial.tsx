// Trying rules that are not active, on a sample, on live messages and on past ones. No action is run.
import { useRef, useState } from "preact/hooks";
import { messageOf, request } from "../../hub/request";
import { may } from "../../hub/session";
import { type LiveMessage, useSubscription } from "../../hub/subscription";
import { type Values, Action, Badge, Block, Card, Form, Name, Notice, Payload, Table, Text, Time } from "../../ui";
import type { RuleFile } from "./model";
import { Replay } from "./replay";

const LIVE_KEPT_MAX = 20;
const LIVE_PAUSE_MS = 500;
const UNREAD = "No rule that is tried here reads this topic.";
const VERDICTS = {
  fired: ["good", "fires"],
  no_result: ["warn", "does not fire"],
  failed: ["bad", "fails"],
  no_match: ["plain", "other topics"],
  disabled: ["plain", "disabled"],
} as const;

/** `only` is the id of the one rule that is of interest. */
type Tried = ({ files: RuleFile[] } | { sql: string }) & { only?: string };

interface Explanation {
  rule: string;
  verdict: keyof typeof VERDICTS;
  reason: string;
  parts: { depth: number; text: string; value?: string }[];
  outputs: unknown[];
}

export const explain = async ({ only, ...rules }: Tried, message: object) =>
  (
    await request<{ rules: Explanation[] }>("POST", "/v1/rules/explain", {
      ...rules,
      message: { now: Date.now(), timestamp: Date.now(), ...message },
    })
  ).rules.filter(({ rule }) => only === undefined || rule === only);

function Verdict({ rule, verdict, reason }: Explanation) {
  const [tone, label] = VERDICTS[verdict];
  return (
    <p>
      <Name of={rule} /> <Badge tone={tone}>{label}</Badge> {verdict !== "fired" && <Text of={reason} />}
    </p>
  );
}

function Explained({ all }: { all: Explanation[] }) {
  return (
    <>
      <Notice>{!all.length && UNREAD}</Notice>
      {all.map((one) => (
        <>
          <Verdict {...one} />
          {one.parts.length > 0 && (
            <Block
              text={one.parts
                .map(({ depth, text, value }) => "  ".repeat(depth) + text + (value ? `  →  ${value}` : ""))
                .join("\n")}
            />
          )}
          {one.outputs.length > 0 && (
            <Block
              text={one.outputs
                .map((output) => (typeof output === "string" ? output : JSON.stringify(output)))
                .join("\n")}
            />
          )}
        </>
      ))}
    </>
  );
}

function Sample({ rules }: { rules: Tried }) {
  const [result, setResult] = useState<{ all: Explanation[]; of: unknown } | null>(null);
  const [source] = Object.values(rules);
  async function run({ topic = "", clientid, text = "" }: Values) {
    setResult(null);
    const message = topic.startsWith("$events/") ? { event: topic, clientid } : { topic, clientid, payload: { text } };
    const all = await explain(rules, message).catch((problem) => {
      throw new Error(
        messageOf(problem)
          .replace(/^message:.* needs a 'topic'.*/, "Topic must be the topic of one message, without + or #.")
          .replace(/^message:\d+:\d+: (there is no event)/, "Topic: $1"),
      );
    });
    setResult({ all, of: source });
  }
  return (
    <Card title="Try on a sample">
      <Form
        submit="Try"
        run={run}
        fields={[
          { name: "topic", label: "Topic", value: "plant/7/up", required: true, trim: true },
          { name: "clientid", label: "Client id" },
          { name: "text", label: "Payload", type: "lines", value: '{"temp": 31}' },
        ]}
      />
      <div class="stack" aria-live="polite">
        {result && result.of !== source && <small>This was before your last edit.</small>}
        {result && <Explained all={result.all} />}
      </div>
    </Card>
  );
}

function Live({ rules }: { rules: Tried }) {
  const [filter, setFilter] = useState("");
  const [tried, setTried] = useState<(LiveMessage & { all: Explanation[] })[]>([]);
  const [fault, setFault] = useState("");
  const busy = useRef(false);
  const { listening, problem } = useSubscription(filter, false, async (message) => {
    if (busy.current || message.truncated) return;
    busy.current = true;
    const { topic, payload, encoding } = message;
    try {
      const all = await explain(rules, {
        topic,
        payload: { [encoding === "base64" ? "base64" : "text"]: payload },
      });
      setTried((old) => [{ ...message, all }, ...old].slice(0, LIVE_KEPT_MAX));
      setFault("");
    } catch (thrown) {
      setFault(messageOf(thrown));
    }
    setTimeout(() => (busy.current = false), LIVE_PAUSE_MS);
  });
  return (
    <Card
      title="Try on live messages"
      actions={
        listening && (
          <>
            <Badge tone="good">listening</Badge>
            <button onClick={() => setFilter("")}>Stop</button>
          </>
        )
      }
    >
      <Form
        inline
        submit="Listen"
        fields={[{ name: "filter", label: "Topic filter", example: "plant/+/up", required: true, trim: true }]}
        run={(values) => setFilter(values.filter ?? "")}
      />
      <Notice tone="bad">{listening ? fault : problem}</Notice>
      <Table
        rows={tried}
        id={(one) => one.time_ms}
        empty="Up to two messages a second are tried with the text as it stands, by topic and payload alone. No action is run."
        columns={[
          [
            "Message",
            (one) => (
              <>
                <Name of={one.topic} />{" "}
                <span class="muted">
                  <Time ms={one.time_ms} />
                </span>
                {one.all.length ? one.all.map(Verdict) : <p>{UNREAD}</p>}
              </>
            ),
            "wide",
          ],
          [
            "Actions",
            (one) => (
              <Action
                label="Why"
                ask={() => ({
                  title: one.topic,
                  wide: true,
                  body: (
                    <>
                      <Payload of={one} />
                      <Explained all={one.all} />
                    </>
                  ),
                })}
              />
            ),
            "buttons",
          ],
        ]}
      />
    </Card>
  );
}

export function Trial({ rules }: { rules: Tried }) {
  return (
    <div class="stack">
      <Sample rules={rules} />
      {may("payloads") && <Live rules={rules} />}
      {"files" in rules && may("queues") && <Replay files={rules.files} />}
    </div>
  );
}
