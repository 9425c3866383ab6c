// The registry (docs/devices/devices.md).
import { useState } from "preact/hooks";
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { type Query, decode, useRoute, withQuery } from "../../route";
import { count, number } from "../../text/format";
import {
  type Column,
  type Field,
  Action,
  Badge,
  Card,
  Filters,
  Loaded,
  Manual,
  Name,
  Notice,
  Pager,
  Table,
  View,
} from "../../ui";
import { useIssuers } from "../certificates/model";
import { End } from "../certificates/parts";
import { bansOf, useBans } from "../clients/bans";
import { deviceLink } from "../clients/model";
import { Enabled, Entry, Online, credentialsOf, lastSeenOf } from "./entry";
import { addDevice, addProduct } from "./forms";
import { WithAllFound } from "./found";
import { type Listed, type Product, deviceUrl } from "./model";
import { isByCertificate, isSearch, searchOf, useDevices } from "./search";
import { tagsOf } from "./tags";

const STATUS: Field = {
  name: "online",
  label: "Status",
  options: [
    ["", "Any"],
    ["true", "Online"],
    ["false", "Offline"],
  ],
};

const SEEN: Field = {
  name: "seen",
  label: "Last seen",
  options: [
    ["", "Any time"],
    ["1h", "Within an hour"],
    ["1d", "Within a day"],
    ["not-1d", "Not for a day"],
    ["not-7d", "Not for a week"],
    ["not-30d", "Not for 30 days"],
    ["never", "Never"],
  ],
};

/** A choice that also offers the value of a link, so that the next search keeps it. */
function choice(name: string, label: string, values: string[], linked = "", textOf = (value: string) => value): Field {
  const all = [...new Set(["", ...values, linked])];
  return { name, label, options: all.map((value) => [value, value ? textOf(value) : "Any"]) };
}

/** A count reads every device, so it goes beyond its first request only if the person asks for that. */
export function useCounts(search: Query) {
  const key = JSON.stringify(search);
  const [wholly, countWholly] = useState("");
  const { data, error, searching } = useDevices({ ...search, count: "true" }, wholly !== key);
  const sum = (what: "all" | "online" | "disabled", product?: string) =>
    (data?.counts ?? []).reduce((total, one) => total + (!product || one.product === product ? one[what] : 0), 0);
  const sentence =
    data &&
    `${data.next ? "At least " : ""}${count(sum("all"), isSearch(search) ? "matching device" : "device")}: ` +
      `${number(sum("online"))} online, ${number(sum("disabled"))} disabled.`;
  const line = (
    <div class="actions counts">
      {sentence ? (
        <b>{sentence}</b>
      ) : (
        <span class="muted">{error ? "The devices could not be counted." : "Counting…"}</span>
      )}
      {searching && <span class="muted">Counting…</span>}
      {data?.next && !searching && <button onClick={() => countWholly(key)}>Count all</button>}
    </div>
  );
  return { line, sum: data && !data.next && sum };
}

/** A column for each value of the shadow that the search has tested. */
function matchedColumns(devices: Listed[]): Column<Listed>[] {
  return Object.keys(devices[0]?.matched ?? {}).map((path) => [
    path,
    ({ matched }) =>
      matched?.[path] == null ? <span class="muted">none</span> : <Name of={JSON.stringify(matched[path])} />,
    "wide",
  ]);
}

function DeviceList({ products }: { products: Product[] }) {
  const { query } = useRoute();
  const search = searchOf(query);
  const list = useDevices({ ...search, after: query.after });
  const counts = useCounts(search);
  const bans = useBans();
  const issuers = useIssuers().data?.issuers.map(({ id }) => id) ?? [];
  function statusOf({ key, product, enabled, barred, online }: Listed) {
    if (bansOf(bans, product, key).length) return <Badge tone="bad">banned</Badge>;
    if (enabled === false) return <Badge tone="warn">disabled</Badge>;
    if (barred) return <Badge tone="bad">barred</Badge>;
    const isShut = products.some((one) => one.name === product && !one.enabled);
    return isShut ? <Badge tone="warn">product disabled</Badge> : <Online online={online} />;
  }
  function whyEmpty() {
    if (list.searching) return "None so far.";
    if (isSearch(search)) return "No device matches.";
    return products.length
      ? "There is no device here. Add one, or many with the command causeway device import."
      : "Every device belongs to a product, so create a product first.";
  }
  const fields: (Field | false)[] = [
    { name: "search", label: "Name or tag" },
    {
      name: "product",
      label: "Product",
      options: [["", "All"], ...products.map(({ name }): [string, string] => [name, name])],
    },
    { name: "tag", label: "Tags", example: "site=Lyon" },
    (may("devices") || !!query.reported) && { name: "reported", label: "Reported state", example: "firmware=2.0" },
    STATUS,
    SEEN,
    choice(
      "expires_within",
      "Certificate ends",
      ["7d", "30d", "90d", "365d"],
      query.expires_within,
      (span) => `Within ${span.replace(/^(\d+)d$/, (_, days) => count(Number(days), "day"))}`,
    ),
    (issuers.length > 0 || !!query.issuer) && choice("issuer", "Issuer", issuers, query.issuer),
    !!query.gateway && { name: "gateway", label: "Gateway" },
    { name: "disabled", label: "Disabled", type: "checkbox" },
  ];
  const isUnused = !products.length && !isSearch(search) && !list.data?.devices.length;
  return (
    <>
      {!isUnused && (
        <>
          <Filters fields={fields.filter((field) => field !== false)} />
          <small>
            Tags and the reported state take conditions, separated by commas, such as{" "}
            <code>firmware=2.*, battery&lt;20</code>.{" "}
            <Manual page="devices/devices.md#search-and-count">See all conditions.</Manual>
          </small>
        </>
      )}
      <Card>
        {!list.error && !isUnused && counts.line}
        {!!list.data?.devices.length && <WithAllFound search={search} />}
        <Notice>{list.searching && `Searching. ${count(list.data?.examined ?? 0, "device")} so far…`}</Notice>
        <Loaded from={list}>
          {({ devices }) => (
            <Table
              rows={devices}
              id={(device) => device.key}
              empty={whyEmpty()}
              columns={[
                ["Device", ({ key }) => deviceLink(key), "wide"],
                ["Status", statusOf],
                devices.some((device) => "last_seen_ms" in device) && ["Last seen", lastSeenOf],
                isByCertificate(search) && ["Certificate ends", (one) => <End seconds={one.certificate_ends_s} />],
                ...matchedColumns(devices),
                devices.some((device) => device.gateway) && ["Gateway", (one) => deviceLink(one.gateway), "wide"],
                ["Credentials", credentialsOf],
                ["Tags", tagsOf, "wide"],
              ]}
            />
          )}
        </Loaded>
        {list.data?.devices.length === 0 && query.search?.includes("/") && (
          <a href={deviceUrl(query.search.trim())}>See whether a device of this name is deleted and barred</a>
        )}
        {!list.searching && <Pager next={list.data?.next} />}
      </Card>
    </>
  );
}

function ProductList({ products }: { products: Product[] }) {
  const { line, sum } = useCounts({});
  const counted = (title: string, what: "all" | "online", online?: string): Column<Product> | false =>
    !!sum && [
      title,
      ({ name }) => (
        <a
          href={withQuery("#/devices", { product: name, online })}
          aria-label={`${title} of ${name}: ${sum(what, name)}`}
        >
          {number(sum(what, name))}
        </a>
      ),
      "number",
    ];
  return (
    <Card>
      {products.length > 0 && line}
      <Table
        rows={products}
        id={(product) => product.name}
        empty="A product says how the devices of one kind log in, and what they may do. There is none yet."
        columns={[
          ["Product", (product) => <Name of={product.name} to={`#/products/${product.name}`} />, "wide"],
          ["State", (product) => <Enabled {...product} />],
          counted("Devices", "all"),
          counted("Online", "online", "true"),
          ["Logins", (product) => product.auth?.join(", ")],
          ["Description", (product) => product.description, "wide"],
        ]}
      />
    </Card>
  );
}

export function Devices() {
  const { parts, query } = useRoute();
  const area = parts[0] === "products" ? "products" : "devices";
  const list = useWatch<{ products: Product[] }>(!parts[1] && "/v1/products");
  if (parts[1]) return <Entry area={area} names={parts.slice(1, 3).map(decode)} />;
  const products = list.data?.products ?? [];
  return (
    <View
      title="Devices"
      tabs={[
        ["Devices", "#/devices"],
        ["Products", "#/products"],
      ]}
      actions={
        <>
          {may("products") && (
            <Action label="New product" look={list.data && !products.length ? "primary" : undefined} ask={addProduct} />
          )}
          {may("devices") && products.length > 0 && (
            <Action
              label="New device"
              look="primary"
              ask={() => addDevice(products, query.product || (products.length === 1 ? products[0]?.name : undefined))}
            />
          )}
        </>
      }
    >
      <Loaded from={list}>
        {() => (area === "products" ? <ProductList products={products} /> : <DeviceList products={products} />)}
      </Loaded>
    </View>
  );
}
