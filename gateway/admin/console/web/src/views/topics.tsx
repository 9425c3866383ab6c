// Topics of MQTT: what is retained on them, and who gets them.
import { type Page, useRead, useWatch } from "../hub/hooks";
import { change, refresh, request, unseenChange } from "../hub/request";
import { may, ownScope } from "../hub/session";
import { useRoute, withQuery } from "../route";
import { bytes, count } from "../text/format";
import {
  type Question,
  Action,
  Card,
  Facts,
  Filters,
  Loaded,
  Name,
  Pager,
  Payload,
  Preview,
  Table,
  Time,
  View,
} from "../ui";
import { type StoredMessage, Presence, clientLink } from "./clients/model";

type RetainedMessage = StoredMessage & { topic: string; topic_cut?: boolean; handle: string };

interface Receivers {
  subscribers: { client_id: string; handle: string; connected: boolean; filter: string; qos: number; group?: string }[];
  rules?: string[];
}

const clearOne = ({ topic, handle }: RetainedMessage): Question => ({
  title: "Clear this retained message?",
  body: (
    <p>
      New subscribers of <Name of={topic} /> will not get it. This cannot be undone.
    </p>
  ),
  run: () => change("DELETE", `/v1/retained/${handle}`).then(() => "The message is cleared."),
});

const clearAll = (filter: string): Question => ({
  title: "Clear all that match?",
  body: (
    <p>
      Every retained message under <Name of={filter} /> is removed, including those on other pages. This cannot be
      undone.
    </p>
  ),
  async run() {
    let total = 0;
    let after;
    do {
      const page: Page & { cleared: number } = await unseenChange(
        "DELETE",
        withQuery("/v1/retained", { filter, after }),
      );
      if (page.missing_sets?.length) throw new Error("A set did not answer, so some are left. Try again.");
      total += page.cleared;
      after = page.next;
    } while (after);
    refresh();
    return `Cleared ${count(total, "message")}.`;
  },
});

async function whole({ handle }: RetainedMessage) {
  const message = await request<RetainedMessage>("GET", `/v1/retained/${handle}`);
  return (
    <>
      <Facts of={{ Topic: message.topic, Expires: !!message.expires_ms && <Time ms={message.expires_ms} /> }} />
      <Payload of={message} />
    </>
  );
}

const mayClear = () => may("publish") && !ownScope();

function Retained() {
  const { filter, after } = useRoute().query;
  const list = useWatch<{ retained: RetainedMessage[] }>(withQuery("/v1/retained", { filter, after, limit: 50 }));
  return (
    <>
      <Filters fields={[{ name: "filter", label: "Topic filter", example: "plant/+/state", trim: true }]} />
      <Card
        title="Retained messages"
        actions={
          filter && mayClear() && <Action label="Clear all that match" look="danger" ask={() => clearAll(filter)} />
        }
      >
        <Loaded from={list}>
          {({ retained, next }) => (
            <Table
              rows={retained}
              id={(one) => one.handle}
              empty={
                next
                  ? "None so far. The search goes on with the next page."
                  : "Nothing is retained here. A filter that ends in /# takes all topics below it."
              }
              columns={[
                [
                  "Topic",
                  (one) => (
                    <Name of={one.topic} to={!one.topic_cut && withQuery("#/subscribers", { topic: one.topic })} />
                  ),
                  "wide",
                ],
                (ownScope() ? may("devices") : may("payloads")) && [
                  "Payload",
                  (one) => <Preview of={one} details={() => whole(one)} />,
                  "wide",
                ],
                ["Size", (one) => bytes(one.payload_bytes), "number"],
                ["QoS", (one) => one.qos, "number"],
                ["Publisher", (one) => clientLink(one.publisher), "wide"],
                mayClear() && [
                  "Actions",
                  (one) => <Action label="Clear" look="danger" ask={() => clearOne(one)} />,
                  "buttons",
                ],
              ]}
            />
          )}
        </Loaded>
        <Pager next={list.data?.next} />
      </Card>
    </>
  );
}

function Subscribers() {
  const { topic, after } = useRoute().query;
  const list = useRead<Receivers>(!!topic && withQuery("/v1/subscribers", { topic, after, limit: 50 }));
  return (
    <>
      <Filters fields={[{ name: "topic", label: "Topic", example: "plant/7/up", trim: true }]} />
      <Card>
        {topic ? (
          <Loaded from={list}>
            {({ subscribers, rules = [] }) => (
              <>
                <Facts of={{ "Rules that read it": rules.join(", ") || "none" }} />
                <Table
                  rows={subscribers}
                  empty="No client has subscribed to this topic."
                  columns={[
                    ["Client", (one) => <Name of={one.client_id} to={`#/clients/${one.handle}`} />, "wide"],
                    ["State", (one) => <Presence connected={one.connected} />],
                    ["By the filter", (one) => <Name of={one.filter} />, "wide"],
                    ["QoS", (one) => one.qos, "number"],
                    ["Shared group", (one) => one.group],
                  ]}
                />
              </>
            )}
          </Loaded>
        ) : (
          <p class="empty">Name a topic, without wildcards, to see which clients and rules get its messages.</p>
        )}
        <Pager next={list.data?.next} />
      </Card>
    </>
  );
}

export function Topics() {
  return (
    <View title="Topics" tabs={[["Retained", "#/retained"], may("platform") && ["Who gets a topic", "#/subscribers"]]}>
      {useRoute().parts[0] === "retained" ? <Retained /> : <Subscribers />}
    </View>
  );
}
