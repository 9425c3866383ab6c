import { useWatch } from "../../hub/hooks";
import { ownScope, session } from "../../hub/session";
import { decode, go, useRoute } from "../../route";
import { bytes } from "../../text/format";
import { Action, Card, Filters, Form, Loaded, Table, View, alarming } from "../../ui";
import { AppTopic, AppTopics, createTopic } from "./app_topics";
import { isApp, linkOf, mayCreate, queueLink } from "./model";
import { OneQueue } from "./queue";
import { createQueue } from "./settings";

type Row = { name: string } & Record<
  "messages" | "leased" | "bytes" | "sent" | "acknowledged" | "expired" | "dead_lettered",
  number
>;

function QueueList() {
  const { name = "", order } = useRoute().query;
  const by = order === "messages" || order === "dead_lettered" ? order : undefined;
  const chosen = (all: Row[]) =>
    all.filter((queue) => queue.name.includes(name)).sort((a, b) => (by ? b[by] - a[by] : 0));
  return (
    <>
      <Filters
        fields={[
          { name: "name", label: "Name contains", trim: true },
          {
            name: "order",
            label: "Order",
            options: [
              ["", "By name"],
              ["messages", "Most messages"],
              ["dead_lettered", "Most given up"],
            ],
          },
        ]}
      />
      <Card>
        <Loaded from={useWatch<{ queues: Row[] }>("/v1/queues")}>
          {({ queues }) => (
            <Table
              rows={chosen(queues)}
              id={(queue) => queue.name}
              empty={
                name
                  ? "No queue has such a name."
                  : "There is no queue yet. Create one, or let a rule or an app send to one."
              }
              columns={[
                ["Queue", (queue) => queueLink(queue.name), "wide"],
                ["Messages", (queue) => queue.messages, "number"],
                ["Leased or delayed", (queue) => queue.leased, "number"],
                ["Size", (queue) => bytes(queue.bytes), "number"],
                ["Acknowledged", (queue) => queue.acknowledged, "number"],
                ["Expired", (queue) => alarming(queue.expired), "number"],
                ["Given up", (queue) => alarming(queue.dead_lettered), "number"],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}

/** Apps may not list the queues. */
function OwnQueues() {
  return (
    <>
      <Form
        inline
        submit="Open"
        fields={[{ name: "name", label: "Queue", required: true, trim: true }]}
        run={({ name = "" }) => go(linkOf(name))}
      />
      <Card>
        <Table
          rows={session.value?.queues ?? []}
          empty="Your token names no queue. Open one on which you were given a right."
          columns={[["Queues of your token", (name) => (name.endsWith("*") ? name : queueLink(name)), "wide"]]}
        />
      </Card>
    </>
  );
}

export function Queues() {
  const [root, name, tab] = useRoute().parts;
  const topics = root === "app-topics";
  if (name) return topics ? <AppTopic name={decode(name)} /> : <OneQueue name={decode(name)} tab={tab} />;
  return (
    <View
      title="Queues"
      tabs={[["Queues", "#/queues"], !ownScope() && ["Topics of apps", "#/app-topics"]]}
      actions={
        mayCreate() && (
          <Action label={topics ? "New topic" : "New queue"} look="primary" ask={topics ? createTopic : createQueue} />
        )
      }
    >
      {topics ? <AppTopics /> : isApp() ? <OwnQueues /> : <QueueList />}
    </View>
  );
}
