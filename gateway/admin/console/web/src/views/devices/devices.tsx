// The registry (docs/devices.md).
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { decode, encode, go, useRoute, withQuery } from "../../route";
import { type Question, Action, Card, Filters, Loaded, Name, Pager, Table, View, jsonOf } from "../../ui";
import { type Device, type Product, Enabled, Entry, credentialsOf, pathOf, tagsOf } from "./entry";

const NEW_PRODUCT = `{
  "auth": ["x509", "hmac", "password"],
  "permissions": [
    {"effect": "allow", "action": "publish", "topics": ["\${product}/\${device}/up/#"]},
    {"effect": "allow", "action": "subscribe", "topics": ["\${product}/\${device}/down/#"]}
  ]
}`;

const addProduct = (): Question => ({
  title: "New product",
  submit: "Create",
  wide: true,
  fields: [
    { name: "name", label: "Name", required: true },
    { name: "text", label: "Definition", type: "lines", value: NEW_PRODUCT, required: true },
  ],
  async run({ name = "", text }) {
    await change("PUT", `/v1/products/${pathOf([name])}?revision=0`, jsonOf("The definition", text));
    go(`#/products/${encode(name)}`);
    return "The product is created.";
  },
});

const addDevice = (options: [string, string][], value?: string): Question => ({
  title: "New device",
  submit: "Create",
  fields: [
    { name: "product", label: "Product", options, value },
    { name: "name", label: "Name", required: true },
  ],
  async run({ product = "", name = "" }) {
    await change("PUT", `/v1/devices/${pathOf([product, name])}?revision=0`, {});
    go(`#/devices/${pathOf([product, name])}`);
    return "The device is created. Give it a secret, unless it has a certificate.";
  },
});

/** The list begins behind a key. This one lies just before those that begin with `start`. */
const justBefore = (start: string) =>
  `${start.slice(0, -1)}${String.fromCharCode(start.charCodeAt(start.length - 1) - 1)}~`;

function DeviceList({ options }: { options: [string, string][] }) {
  const { product, from, after } = useRoute().query;
  const start = from && justBefore(product && !from.includes("/") ? `${product}/${from}` : from);
  const list = useWatch<{ devices: Device[] }>(withQuery("/v1/devices", { product, after: after ?? start, max: 50 }));
  return (
    <>
      <Filters
        fields={[
          { name: "product", label: "Product", options: [["", "All"], ...options] },
          { name: "from", label: "Begin at", example: product ? "name" : "product/name" },
        ]}
      />
      <Card>
        <Loaded from={list}>
          {({ devices }) => (
            <Table
              rows={devices}
              id={(device) => device.key}
              empty={
                options.length
                  ? "There is no device here. Add one, or many with the command causeway device import."
                  : "Every device belongs to a product, so create a product first."
              }
              columns={[
                ["Device", (device) => <Name of={device.key} to={`#/devices/${device.key}`} />, "wide"],
                ["State", (device) => <Enabled {...device} />],
                ["Credentials", credentialsOf],
                ["Tags", tagsOf, "wide"],
              ]}
            />
          )}
        </Loaded>
        <Pager next={list.data?.next} />
      </Card>
    </>
  );
}

function ProductList({ products }: { products: Product[] }) {
  return (
    <Card>
      <Table
        rows={products}
        id={(product) => product.name}
        empty="A product says how the devices of one kind log in, and what they may do. There is none yet."
        columns={[
          ["Product", (product) => <Name of={product.name} to={`#/products/${product.name}`} />, "wide"],
          ["State", (product) => <Enabled {...product} />],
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
  const options = (list.data?.products ?? []).map(({ name }): [string, string] => [name, name]);
  return (
    <View
      title="Devices"
      tabs={[
        ["Devices", "#/devices"],
        ["Products", "#/products"],
      ]}
      actions={
        <>
          {may("products") && <Action label="New product" ask={addProduct} />}
          {may("devices") && options.length > 0 && (
            <Action label="New device" look="primary" ask={() => addDevice(options, query.product)} />
          )}
        </>
      }
    >
      <Loaded from={list}>
        {({ products }) =>
          area === "products" ? <ProductList products={products} /> : <DeviceList options={options} />
        }
      </Loaded>
    </View>
  );
}
