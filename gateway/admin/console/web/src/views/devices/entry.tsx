// One device or one product. The API treats the two alike.
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { encode, goOn, useRoute, withQuery } from "../../route";
import { count, words } from "../../text/format";
import { type Question, Action, Badge, Card, Facts, Loaded, Name, Notice, Table, Time, View } from "../../ui";
import { disconnect } from "../clients/actions";
import { type Ban, BanNotice, ban, bansOf, useBans } from "../clients/bans";
import { type Why, clientLink, deviceLink } from "../clients/model";
import { Commands } from "./commands";
import { renewDevice, renewProduct } from "./credentials";
import { eraseOne } from "./erase";
import { addDevice, edit } from "./forms";
import { type Issued, BarNotice, IssuedCard } from "./issued";
import { type Device, type DevicePage, type Listed, type Product, type Registered, pathOf } from "./model";
import { Shadow } from "./shadow";
import { tagsOf } from "./tags";

export const credentialsOf = ({ secrets, passwords, certificates, issued_certificates }: Device) =>
  [
    secrets && count(secrets, "secret"),
    passwords && count(passwords, "password"),
    certificates && count(certificates.length, "certificate"),
    issued_certificates && `${count(issued_certificates, "certificate")} of the hub`,
  ]
    .filter(Boolean)
    .join(", ") || "none stored";

export function Enabled({ enabled, barred }: Registered & { barred?: boolean }) {
  if (enabled && barred) return <Badge tone="bad">barred</Badge>;
  return enabled ? <Badge tone="good">enabled</Badge> : <Badge tone="warn">disabled</Badge>;
}

/** Undefined: the node is too old to say. */
export function Online({ online }: { online?: boolean }) {
  return online ? <Badge tone="good">online</Badge> : online === false && <Badge>offline</Badge>;
}

export function lastSeenOf({ online, last_seen_ms }: Listed) {
  if (last_seen_ms === undefined) return undefined;
  if (online) return "now";
  return last_seen_ms ? <Time ms={last_seen_ms} /> : <span class="muted">never</span>;
}

/** The device with its presence. */
function useListed(key: string | false): Listed | undefined {
  const path = key && withQuery("/v1/devices", { prefix: key, presence: "true", max: 1 });
  return useWatch<DevicePage>(path || false).data?.devices.find((one) => one.key === key);
}

const toggle = (path: string, title: string, { enabled, revision }: Registered): Question => ({
  title: `${enabled ? "Disable" : "Enable"} ${title}?`,
  body: enabled ? "Its connections are closed, and new ones are refused." : "Its connections are accepted again.",
  async run() {
    await change("POST", withQuery(`${path}/${enabled ? "disable" : "enable"}`, { revision }));
    return enabled ? "Disabled." : "Enabled.";
  },
});

/** `product` is that of a device. */
const remove = (path: string, title: string, list: string, { revision }: Registered, product?: Product): Question => ({
  title: `Delete ${title}?`,
  body: [
    "Its secrets and permissions are deleted with it.",
    product && "The certificates that the hub has issued to it are revoked.",
    "This cannot be undone.",
    (product?.enrolment?.enabled || product?.register_on_connect) &&
      "It cannot come back by itself until you allow that on its page.",
  ]
    .filter(Boolean)
    .join(" "),
  async run() {
    await change("DELETE", withQuery(path, { revision }));
    goOn(list);
    return `${title} is deleted.`;
  },
});

/** What keeps a device out, beside its own record. */
function Obstacles({ bans, product }: { bans: Ban[]; product?: Product }) {
  return (
    <>
      {bans.map((one) => (
        <BanNotice key={one.kind} ban={one} />
      ))}
      {product?.enabled === false && (
        <Notice tone="warn">
          Its product <Name of={product.name} to={`#/products/${product.name}`} /> is disabled, so it cannot connect.
        </Notice>
      )}
    </>
  );
}

function factsOf(record: Device | Product, listed?: Listed, why?: Why) {
  if ("key" in record) {
    const ids = listed?.online ? listed.client_ids : [record.client_id];
    return {
      Product: <Name of={record.product} to={`#/products/${record.product}`} />,
      Connection: (
        <div class="actions">
          <Online online={listed?.online} />
          {ids?.map(clientLink)}
        </div>
      ),
      "Last seen": listed && lastSeenOf(listed),
      // Without the remedy, which is for the command line.
      "Why it is offline": why?.connected === false && why.why.replace(/; .*/, "."),
      History: <a href={`#/clients/${encode(record.key)}`}>Connections, refusals and denials</a>,
      Gateway: deviceLink(record.gateway),
      "Sub-devices": !record.gateway && (
        <a href={withQuery("#/devices", { gateway: record.key })}>Those that are bound to it</a>
      ),
      Credentials: credentialsOf(record),
      Tags: tagsOf(record),
    };
  }
  const product = record.name;
  return {
    Description: record.description,
    Logins: record.auth?.join(", "),
    Registration: record.registration?.enabled ? "Devices may fetch their own secret" : "off",
    Enrolment: record.enrolment?.enabled && "Devices may fetch their own certificate",
    "On connect": record.register_on_connect && "A device with a good certificate gets a record",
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
  const listed = useListed(area === "devices" && title);
  const deciding = Number(useRoute().query.permission);
  const product = useWatch<Product>(area === "devices" && `/v1/products/${pathOf(names.slice(0, 1))}`).data;
  const why = useWatch<Why>(listed?.online === false && `/v1/clients/${encode(title)}/why`).data;
  const issued = useWatch<Issued>(area === "devices" && `${path}/certificates`).data;
  const certificates = issued && (
    <IssuedCard path={path} issued={issued} product={product} endsS={listed?.certificate_ends_s} />
  );
  const bans = bansOf(useBans(), names[0] ?? "", title);
  return (
    <View
      title={title}
      parent={[words(area), `#/${area}`]}
      actions={
        known && (
          <>
            {may(area) && (
              <>
                {!("key" in known) && may("devices") && (
                  <Action label="New device" look="primary" ask={() => addDevice([known], known.name)} />
                )}
                {"key" in known && may("platform") && (
                  <a class="button" href={withQuery("#/connect", { device: known.key })}>
                    How to connect
                  </a>
                )}
                <Action label="Edit" ask={() => edit(path, title, known)} />
                {("key" in known || known.registration?.enabled) && (
                  <Action label="New secret" ask={() => ("key" in known ? renewDevice(known) : renewProduct(known))} />
                )}
                {listed?.online && <Action label="Disconnect" look="danger" ask={() => disconnect(path, title)} />}
                <Action
                  label={known.enabled ? "Disable" : "Enable"}
                  look={known.enabled ? "danger" : "primary"}
                  ask={() => toggle(path, title, known)}
                />
                <Action label="Delete" look="danger" ask={() => remove(path, title, `#/${area}`, known, product)} />
                {"key" in known && may("platform") && (
                  <Action label="Erase" look="danger" ask={() => eraseOne(path, title)} />
                )}
              </>
            )}
            {"key" in known && may("bans") && !bans.some(({ kind }) => kind === "device") && (
              <Action label="Ban" look="danger" ask={() => ban({ device: known.key })} />
            )}
          </>
        )
      }
    >
      {issued && <BarNotice path={path} issued={issued} />}
      {issued?.deleted ? (
        certificates
      ) : (
        <Loaded from={answer}>
          {(record) => (
            <>
              <Notice tone="bad">{record.problem}</Notice>
              <Obstacles bans={bans} product={product} />
              <Card>
                <Facts
                  of={{
                    State: bans.length && record.enabled ? <Badge tone="bad">banned</Badge> : <Enabled {...record} />,
                    ...factsOf(record, listed, why),
                    ...Object.fromEntries(
                      Object.entries(record.limits ?? {}).map(([key, limit]) => [words(key), limit || null]),
                    ),
                  }}
                />
              </Card>
              {certificates}
              {may("devices") && product?.shadows && <Shadow device={path} />}
              {may("devices") && product?.commands && <Commands device={path} />}
              <Card title="Permissions">
                <Notice tone="warn">{record.warning && `P${record.warning.slice(1)}.`}</Notice>
                <Notice>
                  {deciding > 0 && `The denial named permission ${deciding}. The list may have changed since.`}
                </Notice>
                <Table
                  rows={(record.permissions ?? []).map((one, at) => ({ ...one, number: at + 1 }))}
                  empty={
                    area === "devices" ? "It has only those of its product." : "The product gives its devices none."
                  }
                  columns={[
                    ["Number", ({ number }) => (number === deciding ? <mark class="deciding">{number}</mark> : number)],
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
      )}
    </View>
  );
}
