// The topics that copy apps' messages into queues (docs/apps/topics.md).
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { encode, goOn, useRoute, withQuery } from "../../route";
import {
  type Question,
  Action,
  Card,
  Facts,
  Filters,
  Loaded,
  Name,
  Notice,
  Pager,
  Table,
  View,
  alarming,
  jsonOf,
  listOf,
  confirming,
} from "../../ui";
import { send } from "./actions";
import { type Owned, mayOn, queueLink } from "./model";

interface Topic extends Owned {
  published: number;
  unmatched: number;
  copies: number;
  subscriptions: { name: string; queue: string; tags: string[]; binding_keys: string[] }[];
}

const pathOf = (name: string) => `/v1/topics/${encode(name)}`;

const subscriptionPath = (topic: Topic, name: string) =>
  `${pathOf(topic.name)}/subscriptions/${encode(name)}?revision=${topic.revision}`;

export const createTopic = (): Question => ({
  title: "New topic",
  submit: "Create",
  fields: [
    { name: "name", label: "Name", required: true, trim: true },
    { name: "description", label: "Description" },
  ],
  async run({ name = "", description }) {
    await change("PUT", `${pathOf(name)}?revision=0`, { description });
    goOn(`#/app-topics/${encode(name)}`);
    return "The topic is created.";
  },
});

const edit = ({ name, revision, ...topic }: Topic): Question => ({
  title: `Edit ${name}`,
  submit: "Save",
  fields: [
    { name: "description", label: "Description", value: topic.description },
    { name: "owner", label: "Owner", value: topic.owner, trim: true },
    { name: "rights", label: "Rights of apps", type: "lines", value: JSON.stringify(topic.rights) },
    { name: "labels", label: "Labels", type: "lines", value: JSON.stringify(topic.labels) },
  ],
  async run({ description, owner = "", rights, labels }) {
    await change("PUT", pathOf(name), {
      revision,
      description,
      owner,
      rights: jsonOf("Rights", rights),
      labels: jsonOf("Labels", labels),
    });
    return "Saved.";
  },
});

const remove = ({ name, revision }: Topic): Question => ({
  title: `Delete ${name}?`,
  body: "Its subscriptions end. Queues keep their messages, but what waits for an HTTP endpoint is deleted.",
  async run() {
    await change("DELETE", `${pathOf(name)}?revision=${revision}`);
    goOn("#/app-topics");
    return `${name} is deleted.`;
  },
});

const subscribe = (topic: Topic): Question => ({
  title: `Subscribe to ${topic.name}`,
  submit: "Subscribe",
  fields: [
    { name: "name", label: "Name", required: true, trim: true },
    { name: "target", label: "Queue or URL", required: true, trim: true, apiKey: "queue" },
    { name: "tags", label: "Only with these tags", example: "urgent, eu" },
    { name: "binding_keys", label: "Only with these binding keys", example: "eu.#, *.paris" },
  ],
  async run({ name = "", target = "", tags, binding_keys }) {
    if (topic.subscriptions.some((one) => one.name === name)) throw new Error("A subscription has this name already.");
    await change("PUT", subscriptionPath(topic, name), {
      [target.includes("://") ? "url" : "queue"]: target,
      tags: listOf(tags),
      binding_keys: listOf(binding_keys),
    });
    return "Subscribed.";
  },
});

const unsubscribe = (topic: Topic, name: string): Question => ({
  title: `End the subscription ${name}?`,
  body: "A queue keeps its messages, but what waits for an HTTP endpoint is deleted.",
  run: () =>
    confirming(subscriptionPath(topic, name), (path) =>
      change("DELETE", path).then(() => "The subscription has ended."),
    ),
});

export function AppTopics() {
  const { prefix, after } = useRoute().query;
  const list = useWatch<{ topics: Topic[] }>(withQuery("/v1/topics", { prefix, after }));
  return (
    <>
      <Filters fields={[{ name: "prefix", label: "Name begins with", trim: true }]} />
      <Card>
        <Loaded from={list}>
          {({ topics }) => (
            <Table
              rows={topics}
              id={(topic) => topic.name}
              empty="There is none here. Create a topic to copy what an app sends into several queues."
              columns={[
                ["Topic", (topic) => <Name of={topic.name} to={`#/app-topics/${encode(topic.name)}`} />, "wide"],
                ["Description", (topic) => topic.description, "wide"],
                ["Subscriptions", (topic) => topic.subscriptions.length, "number"],
                ["Sent", (topic) => topic.published, "number"],
                ["Wanted by nobody", (topic) => alarming(topic.unmatched), "number"],
              ]}
            />
          )}
        </Loaded>
        <Pager next={list.data?.next} />
      </Card>
    </>
  );
}

export function AppTopic({ name }: { name: string }) {
  const answer = useWatch<Topic>(pathOf(name));
  const known = answer.data;
  return (
    <View
      title={name}
      parent={["Topics of apps", "#/app-topics"]}
      actions={
        known && (
          <>
            {mayOn(known, "send") && (
              <Action
                label="Send"
                ask={() =>
                  send(pathOf(name), name, false, [
                    { name: "routing_key", label: "Routing key", trim: true, example: "eu.fr.paris" },
                  ])
                }
              />
            )}
            {mayOn(known, "manage") && <Action label="Edit" ask={() => edit(known)} />}
            {mayOn(known, "manage") && <Action label="Delete" look="danger" ask={() => remove(known)} />}
          </>
        )
      }
    >
      <Loaded from={answer}>
        {(topic) => (
          <>
            <Notice>{topic.description}</Notice>
            <Facts
              look="tiles"
              of={{ Sent: topic.published, Copies: topic.copies, "Wanted by nobody": topic.unmatched }}
            />
            <Card
              title="Subscriptions"
              actions={mayOn(topic, "receive") && <Action label="New subscription" ask={() => subscribe(topic)} />}
            >
              <Table
                rows={topic.subscriptions}
                id={(one) => one.name}
                empty="Until a queue or an endpoint subscribes, what is sent here is not stored."
                columns={[
                  ["Subscription", (one) => one.name, "wide"],
                  ["Queue", (one) => queueLink(one.queue)],
                  ["Tags", (one) => one.tags.join(", ") || "any"],
                  ["Binding keys", (one) => one.binding_keys.join(", ") || "any"],
                  mayOn(topic, "receive") && [
                    "Actions",
                    (one) => <Action label="Unsubscribe" look="danger" ask={() => unsubscribe(topic, one.name)} />,
                    "buttons",
                  ],
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </View>
  );
}
