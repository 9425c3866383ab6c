import { useLayoutEffect, useState } from "preact/hooks";
import { type Answer, type Page, useRead } from "../hub/hooks";
import { Refusal } from "../hub/request";
import { want } from "../hub/stream";
import { useRoute, withQuery } from "../route";
import { count } from "../text/format";
import { type Tone, Badge, Card, Filters, Loaded, Notice, Table, Text, Time, View } from "../ui";

const LINES_MAX = 1000;
const TONES: Record<string, Tone> = { warning: "warn", error: "bad" };

interface Lines extends Page {
  lines: { time_ms: number; node: string; level: string; text: string }[];
  lost: number;
}

/** Newest first. */
function useLog(level: string, node?: string): Answer<Lines> {
  const [answer, setAnswer] = useState<Answer<Lines>>({});
  useLayoutEffect(() => {
    let all: Lines = { lines: [], lost: 0 };
    setAnswer({});
    function log(news: Lines) {
      all = { ...news, lines: [...news.lines.reverse(), ...all.lines].slice(0, LINES_MAX), lost: all.lost + news.lost };
      setAnswer({ data: all });
    }
    return want({
      query: () => ({ log: level, log_node: node, log_limit: 500, log_after: all.next }),
      refused: (error) => setAnswer({ error: new Refusal(400, { error }) }),
      on: { log },
    });
  }, [level, node]);
  // The stream is silent about a node that does not exist.
  const { error } = useRead(!!node && withQuery("/v1/log", { node, limit: 1 }));
  return { error, ...answer };
}

export function Log() {
  const { level, node, text = "" } = useRoute().query;
  const live = useLog(level || "info", node);
  const [held, hold] = useState<Answer<Lines> | null>(null);
  useLayoutEffect(() => hold(null), [level, node]);
  return (
    <View
      title="Log"
      actions={
        <button aria-pressed={!!held} onClick={() => hold(held ? null : live)}>
          Pause
        </button>
      }
    >
      <Filters
        fields={[
          { name: "text", label: "Contains" },
          { name: "node", label: "Node" },
          {
            name: "level",
            label: "At least",
            options: [
              ["", "Info"],
              ["warning", "Warning"],
              ["error", "Error"],
              ["debug", "Debug"],
            ],
          },
        ]}
      />
      <Card>
        <Loaded from={held ?? live}>
          {({ lines, lost }) => (
            <>
              <Notice tone="warn">{lost > 0 && `${count(lost, "line")} came too fast to be shown.`}</Notice>
              <Table
                rows={lines.filter((line) => line.text.toLowerCase().includes(text.toLowerCase()))}
                empty="No recent line matches. New ones appear as they are written."
                columns={[
                  ["Time", (line) => <Time ms={line.time_ms} />],
                  ["Node", (line) => line.node],
                  ["Level", (line) => <Badge tone={TONES[line.level]}>{line.level}</Badge>],
                  [
                    "Line",
                    (line) => (
                      <code>
                        <Text of={line.text} max={2000} />
                      </code>
                    ),
                    "wide",
                  ],
                ]}
              />
            </>
          )}
        </Loaded>
      </Card>
    </View>
  );
}
