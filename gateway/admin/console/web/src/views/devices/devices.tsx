// The registry (docs/devices/devices.md).
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { decode, useRoute } from "../../route";
import { count } from "../../text/format";
import { Action, Badge, Card, Filters, Loaded, Name, Notice, Pager, Table, View } from "../../ui";
import { Enabled, Entry, Online, credentialsOf, tagsOf } from "./entry";
import { addDevice, addProduct } from "./forms";
import { type Product, namesOf, pathOf } from "./model";
import { useDevices } from "./search";

function DeviceList({ products }: { products: Product[] }) {
  const { product, search, online, after } = useRoute().query;
  const list = useDevices({ product, search, online, after });
  function whyEmpty() {
    if (list.searching) return "None so far.";
    if (search || online) return "No device matches.";
    return products.length
      ? "There is no device here. Add one, or many with the command causeway device import."
      : "Every device belongs to a product, so create a product first.";
  }
  return (
    <>
      <Filters
        fields={[
          { name: "search", label: "Name or tag contains" },
          {
            name: "product",
            label: "Product",
            options: [["", "All"], ...products.map(({ name }): [string, string] => [name, name])],
          },
          {
            name: "online",
            label: "Status",
            options: [
              ["", "Any"],
              ["true", "Online"],
              ["false", "Offline"],
            ],
          },
        ]}
      />
      <Card>
        <Notice>{list.searching && `Searching. ${count(list.data?.examined ?? 0, "device")} so far…`}</Notice>
        <Loaded from={list}>
          {({ devices }) => (
            <Table
              rows={devices}
              id={(device) => device.key}
              empty={whyEmpty()}
              columns={[
                ["Device", ({ key }) => <Name of={key} to={`#/devices/${pathOf(namesOf(key))}`} />, "wide"],
                [
                  "Status",
                  (device) =>
                    device.enabled === false ? <Badge tone="warn">disabled</Badge> : <Online online={device.online} />,
                ],
                ["Credentials", credentialsOf],
                ["Tags", tagsOf, "wide"],
              ]}
            />
          )}
        </Loaded>
        {!list.searching && <Pager next={list.data?.next} />}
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
          {may("products") && <Action label="New product" ask={addProduct} />}
          {may("devices") && products.length > 0 && (
            <Action label="New device" look="primary" ask={() => addDevice(products, query.product)} />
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
