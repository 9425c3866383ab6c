// One device or one product. The API treats the two alike.
import { useWatch } from "../../hub/hooks";
import { Refusal, change } from "../../hub/request";
import { may } from "../../hub/session";
import { encode, go, withQuery } from "../../route";
import { count, words } from "../../text/format";
import { type Question, Action, Badge, Block, Card, Facts, Loaded, Name, Notice, Table, View, jsonOf } from "../../ui";
import { clientLink } from "../clients/model";

interface Registered {
  name: string;
  revision: number;
  enabled: boolean;
  problem?: string;
  permissions?: { effect: string; action: string; topics?: string[]; qos?: number[] }[];
  limits?: Record<string, number>;
}

export interface Product extends Registered {
  description?: string;
  auth?: string[];
  registration?: { enabled: boolean };
}

export interface Device extends Registered {
  key: string;
  product: string;
  client_id?: string;
  secrets?: number;
  passwords?: number;
  certificates?: number;
  tags?: Record<string, string>;
}

/** The registry takes the colon of a name as it is. */
export const pathOf = (names: string[]) => names.map(encode).join("/").replaceAll("%3A", ":");

export const tagsOf = ({ tags = {} }: Device) =>
  Object.entries(tags)
    .map((tag) => tag.join(": "))
    .join(", ");

export const credentialsOf = ({ secrets, passwords, certificates }: Device) =>
  [
    secrets && count(secrets, "secret"),
    passwords && count(passwords, "password"),
    certificates && count(certificates, "certificate"),
  ]
    .filter(Boolean)
    .join(", ") || "none stored";

export function Enabled({ enabled }: Registered) {
  return enabled ? <Badge tone="good">enabled</Badge> : <Badge tone="warn">disabled</Badge>;
}

const edit = (path: string, title: string, { revision, ...record }: Registered): Question => ({
  title: `Edit ${title}`,
  submit: "Save",
  wide: true,
  fields: [
    {
      name: "text",
      label: "Definition",
      type: "lines",
      required: true,
      value: JSON.stringify(record, null, 2),
      hint: "Secrets stay as they are while their count stands in their place.",
    },
  ],
  run: ({ text }) => change("PUT", withQuery(path, { revision }), jsonOf("The definition", text)).then(() => "Saved."),
});

function rotate(path: string, title: string, revision: number): Question {
  let again: number | undefined; // docs/api.md, "Rotate a secret"
  return {
    title: `Make a new secret for ${title}?`,
    fields: [
      {
        name: "grace_s",
        label: "The old secret stays valid",
        options: [
          ["86400", "For a day"],
          ["604800", "For a week"],
          ["0", "No longer"],
        ],
      },
    ],
    async run({ grace_s }) {
      const { secret } = await change<{ secret: string }>("POST", `${path}/rotate`, {
        grace_s: Number(grace_s),
        again,
      }).catch((problem: Refusal) => {
        if ([0, 503].includes(problem.status) && !problem.message.startsWith("nothing was done")) again = revision;
        throw problem;
      });
      return {
        title: "The new secret",
        body: (
          <>
            <p>Copy it now. It is never shown again.</p>
            <Block text={secret} />
          </>
        ),
      };
    },
  };
}

const toggle = (path: string, title: string, enabled: boolean): Question => ({
  title: `${enabled ? "Disable" : "Enable"} ${title}?`,
  body: enabled ? "Its connections are closed, and new ones are refused." : "Its connections are accepted again.",
  run: () =>
    change("POST", `${path}/${enabled ? "disable" : "enable"}`).then(() => (enabled ? "Disabled." : "Enabled.")),
});

const remove = (path: string, title: string, list: string): Question => ({
  title: `Delete ${title}?`,
  body: "Its secrets and permissions are deleted with it. This cannot be undone.",
  async run() {
    await change("DELETE", path);
    go(list);
    return `${title} is deleted.`;
  },
});

function factsOf(record: Device | Product) {
  if ("key" in record) {
    return {
      Product: <Name of={record.product} to={`#/products/${record.product}`} />,
      "Connection and history": <div class="actions">{[record.key, record.client_id].map(clientLink)}</div>,
      Credentials: credentialsOf(record),
      Tags: tagsOf(record),
    };
  }
  const product = record.name;
  return {
    Description: record.description,
    Logins: record.auth?.join(", "),
    Registration: record.registration?.enabled ? "Devices may fetch their own secret" : "off",
    Devices: (
      <>
        <a href={withQuery("#/devices", { product })}>All</a> ·{" "}
        <a href={withQuery("#/clients", { product })}>Connected</a>
      </>
    ),
  };
}

export function Entry({ area, names }: { area: "devices" | "products"; names: string[] }) {
  const path = `/v1/${area}/${pathOf(names)}`;
  const title = names.join("/");
  const answer = useWatch<Device | Product>(path);
  const known = answer.data;
  return (
    <View
      title={title}
      parent={[words(area), `#/${area}`]}
      actions={
        known &&
        may(area) && (
          <>
            <Action label="Edit" ask={() => edit(path, title, known)} />
            {("key" in known || known.registration?.enabled) && (
              <Action label="New secret" ask={() => rotate(path, title, known.revision)} />
            )}
            <Action
              label={known.enabled ? "Disable" : "Enable"}
              look={known.enabled ? "danger" : "primary"}
              ask={() => toggle(path, title, known.enabled)}
            />
            <Action label="Delete" look="danger" ask={() => remove(path, title, `#/${area}`)} />
          </>
        )
      }
    >
      <Loaded from={answer}>
        {(record) => (
          <>
            <Notice tone="bad">{record.problem}</Notice>
            <Card>
              <Facts
                of={{
                  State: <Enabled {...record} />,
                  ...factsOf(record),
                  ...Object.fromEntries(
                    Object.entries(record.limits ?? {}).map(([key, limit]) => [words(key), limit || null]),
                  ),
                }}
              />
            </Card>
            <Card title="Permissions">
              <Table
                rows={record.permissions ?? []}
                empty={area === "devices" ? "It has only those of its product." : "The product gives its devices none."}
                columns={[
                  ["Effect", (one) => <Badge tone={one.effect === "allow" ? "good" : "bad"}>{one.effect}</Badge>],
                  ["Action", (one) => one.action],
                  [
                    "Topics",
                    (one) =>
                      one.topics?.map((topic) => (
                        <div>
                          <Name of={topic} />
                        </div>
                      )),
                    "wide",
                  ],
                  ["QoS", (one) => one.qos?.join(", ") ?? "any"],
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </View>
  );
}
