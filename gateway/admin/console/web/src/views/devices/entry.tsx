// One device or one product. The API treats the two alike.
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { go, withQuery } from "../../route";
import { count, words } from "../../text/format";
import { type Question, Action, Badge, Card, Facts, Loaded, Name, Notice, Table, View } from "../../ui";
import { clientLink } from "../clients/model";
import { Commands } from "./commands";
import { renewDevice, renewProduct } from "./credentials";
import { addDevice, edit } from "./forms";
import { type Device, type DevicePage, type Product, type Registered, pathOf } from "./model";
import { Shadow } from "./shadow";

export const tagsOf = ({ tags = {} }: Pick<Device, "tags">) =>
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

/** Undefined: the node is too old to say. */
export function Online({ online }: { online?: boolean }) {
  return online ? <Badge tone="good">online</Badge> : online === false && <Badge>offline</Badge>;
}

function Connections({ of: { key: own, client_id } }: { of: Device }) {
  const path = withQuery("/v1/devices", { prefix: own, presence: "true", max: 1 });
  const listed = useWatch<DevicePage>(path).data?.devices.find(({ key }) => key === own);
  const ids = listed?.online ? listed.client_ids : [own, client_id];
  return (
    <div class="actions">
      <Online online={listed?.online} />
      {ids?.map(clientLink)}
    </div>
  );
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
      "Connection and history": <Connections of={record} />,
      Credentials: credentialsOf(record),
      Tags: tagsOf(record),
    };
  }
  const product = record.name;
  return {
    Description: record.description,
    Logins: record.auth?.join(", "),
    Registration: record.registration?.enabled ? "Devices may fetch their own secret" : "off",
    Shadows: record.shadows ? "on" : "off",
    Commands: record.commands ? "on" : "off",
    Dialect: record.dialect,
    Devices: (
      <>
        <a href={withQuery("#/devices", { product })}>All</a> ·{" "}
        <a href={withQuery("#/devices", { product, online: "true" })}>Online</a>
      </>
    ),
  };
}

export function Entry({ area, names }: { area: "devices" | "products"; names: string[] }) {
  const path = `/v1/${area}/${pathOf(names)}`;
  const title = names.join("/");
  const answer = useWatch<Device | Product>(path);
  const known = answer.data;
  const product = useWatch<Product>(
    area === "devices" && may(area) && `/v1/products/${pathOf(names.slice(0, 1))}`,
  ).data;
  return (
    <View
      title={title}
      parent={[words(area), `#/${area}`]}
      actions={
        known &&
        may(area) && (
          <>
            {!("key" in known) && may("devices") && (
              <Action label="New device" look="primary" ask={() => addDevice([known])} />
            )}
            <Action label="Edit" ask={() => edit(path, title, known)} />
            {("key" in known || known.registration?.enabled) && (
              <Action label="New secret" ask={() => ("key" in known ? renewDevice(known) : renewProduct(known))} />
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
            {product?.shadows && <Shadow device={path} />}
            {product?.commands && <Commands device={path} />}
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
