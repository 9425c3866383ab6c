// Publishing and subscribing, with the rights of whoever is signed in.
import { useState } from "preact/hooks";
import { unseenChange } from "../hub/request";
import { may } from "../hub/session";
import { type LiveMessage, useSubscription } from "../hub/subscription";
import { go, here, useRoute } from "../route";
import { bytes } from "../text/format";
import {
  type Values,
  Badge,
  Card,
  Edits,
  Filters,
  Form,
  KeptEdits,
  Name,
  Notice,
  PAYLOAD_FIELDS,
  Preview,
  Table,
  Time,
  View,
  tell,
} from "../ui";

const KEPT_MAX = 100;

async function publish({ topic, payload = "", encoding, retain }: Values) {
  const { subscribers } = await unseenChange<{ subscribers: boolean }>("POST", "/v1/publish", {
    topic,
    payload,
    encoding,
    retain: !!retain,
  });
  tell(subscribers ? "Published." : "Published. No client has subscribed to it.");
}

function Publish() {
  const [edits] = useState(() => new Edits("Publish"));
  return (
    <Card title="Publish">
      <KeptEdits.Provider value={edits}>
        <Form
          submit="Publish"
          run={publish}
          fields={[
            { name: "topic", label: "Topic", example: "plant/7/cmd", required: true, trim: true },
            ...PAYLOAD_FIELDS,
            { name: "retain", label: "Retain", type: "checkbox" },
          ]}
        />
      </KeptEdits.Provider>
    </Card>
  );
}

function Subscribe() {
  const { filter = "", retained } = useRoute().query;
  const [messages, setMessages] = useState<(LiveMessage & { number: number })[]>([]);
  const { listening, problem } = useSubscription(filter, !!retained, (message) =>
    setMessages((old) => [{ ...message, number: (old[0]?.number ?? 0) + 1 }, ...old].slice(0, KEPT_MAX)),
  );
  return (
    <Card
      title="Subscribe"
      actions={
        <>
          {listening && <Badge tone="good">listening</Badge>}
          {filter && <button onClick={() => go(here({ filter: "" }))}>Stop</button>}
          {messages.length > 0 && <button onClick={() => setMessages([])}>Clear</button>}
        </>
      }
    >
      <Filters
        submit="Subscribe"
        fields={[
          { name: "filter", label: "Topic filter", example: "plant/#", trim: true },
          { name: "retained", label: "With retained messages", type: "checkbox" },
        ]}
      />
      <Notice tone={listening ? "warn" : "bad"}>{problem}</Notice>
      <Table
        rows={messages}
        id={(one) => one.number}
        empty={listening ? "Nothing has come yet." : `Subscribe to see the newest ${KEPT_MAX} messages as they come.`}
        columns={[
          [
            "Topic",
            (one) => (
              <>
                <Name of={one.topic} /> {one.retain && <Badge>retained</Badge>}
              </>
            ),
            "wide",
          ],
          ["Payload", (one) => <Preview of={one} />, "wide"],
          ["Size", (one) => bytes(one.bytes), "number"],
          ["Time", (one) => <Time ms={one.time_ms} />],
        ]}
      />
    </Card>
  );
}

export function Messages() {
  return (
    <View title="Publish & subscribe">
      <div class={may("publish") && may("subscribe") ? "aside" : "stack"}>
        {may("publish") && <Publish />}
        {may("subscribe") && <Subscribe />}
      </div>
    </View>
  );
}
