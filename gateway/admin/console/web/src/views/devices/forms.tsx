// The forms of a product and of a device.
import { useState } from "preact/hooks";
import { change } from "../../hub/request";
import { ownScope } from "../../hub/session";
import { goOn, withQuery } from "../../route";
import { isObject, pretty } from "../../text/json";
import { type Question, Bound, Choices, Document, Input, More, Repeat, objectOf, useDocument } from "../../ui";
import { type Told, CredentialFields, reveal, waysOf } from "./credentials";
import { EnrolmentFields } from "./enrolment";
import { type Device, type Product, SCHEMES, pathOf } from "./model";
import { type Tags, TAGS, tagsIn, tagsOf } from "./tags";

const NEW_PRODUCT = `{
  "auth": ["password"],
  "permissions": [
    {"effect": "allow", "action": "publish", "topics": ["\${product}/\${device}/up/#"]},
    {"effect": "allow", "action": "subscribe", "topics": ["\${product}/\${device}/down/#"]}
  ]
}`;

const RESTRICTIONS = [
  "permissions",
  "permissions_claim",
  "bind_client_ids",
  "devices_set_desired",
  "limits",
  "subject",
  "client_id",
  "gateway",
];

const EFFECTS: [string, string][] = [
  ["allow", "Allow"],
  ["deny", "Deny"],
];

const ACTIONS: [string, string][] = [
  ["publish", "Publish"],
  ["subscribe", "Subscribe"],
  ["both", "Publish and subscribe"],
];

const DIALECTS: [string, string][] = [
  ["", "None"],
  ["aws", "AWS"],
  ["tencent", "Tencent"],
];

/** Behind such a permission, no other could apply. */
const deniesAll = (permission: unknown) =>
  isObject(permission) && permission.effect === "deny" && [permission.topics].flat().includes("#");

function Permissions({ hint }: { hint: string }) {
  return (
    <Repeat
      at={["permissions"]}
      label="Permissions"
      noun="permission"
      hint={`${hint} Topics may hold \${product}, \${device} and \${username}.`}
      fresh={{ effect: "allow", action: "publish", topics: [] }}
      closes={deniesAll}
    >
      {(at) => (
        <>
          <Bound at={[...at, "effect"]} label="Effect" options={EFFECTS} />
          <Bound at={[...at, "action"]} label="Action" options={ACTIONS} />
          <Bound at={[...at, "topics"]} label="Topics, one on each line" kind="list" required />
        </>
      )}
    </Repeat>
  );
}

function Limit({ name, label, unset = "no limit" }: { name: string; label: string; unset?: string }) {
  return <Bound at={["limits", name]} label={label} kind="number" example={unset} />;
}

function ProductFields() {
  return (
    <>
      <Bound at={["description"]} label="Description" />
      <Choices at={["auth"]} label="Its devices log in with" options={SCHEMES} />
      <Permissions hint="The first that applies decides, and without one the answer is no." />
      <EnrolmentFields />
      <More label="Logins without a record" keys={["outside_logins", "permissions_claim", "tags_claim"]}>
        <Bound at={["outside_logins"]} kind="flag" label="Admit whoever a JWT or the login service names" />
        <Bound at={["permissions_claim"]} label="The claim with a client's permissions" example="none" />
        <Bound at={["tags_claim"]} label="The claim with its tags" example="none" />
      </More>
      <More label="Shadows and commands" keys={["shadows", "commands", "dialect", "devices_set_desired"]}>
        <Bound at={["shadows"]} kind="flag" label="Its devices have shadows" />
        <Bound at={["commands"]} kind="flag" label="Its devices take commands" />
        <Bound at={["devices_set_desired"]} kind="flag" label="They may set desired" />
        <Bound
          at={["dialect"]}
          label="Dialect"
          options={DIALECTS}
          hint="With AWS they may set desired and have presence events, unless the JSON says false."
        />
      </More>
      <More
        label="Limits and options"
        keys={["limits", "filter_deliveries", "any_client_id", "bind_client_ids", "standby", "registration"]}
      >
        <Limit name="connections_max" label="Connections to one node" />
        <Limit name="sessions_max" label="Sessions of a user in each set" unset="1000" />
        <Limit name="publish_rate_max" label="Messages a second" />
        <Limit name="publish_bytes_rate_max" label="Bytes a second" />
        <Bound at={["filter_deliveries"]} kind="flag" label="Grant every subscription, and filter its messages" />
        <Bound at={["any_client_id"]} kind="flag" label="Allow any client id that is free" />
        <Bound at={["bind_client_ids"]} kind="flag" label="Allow only client ids that name the device" />
        <Bound at={["standby"]} kind="flag" label="Standby set" />
        <Bound at={["registration", "enabled"]} kind="flag" label="Devices may fetch their own secret" />
      </More>
    </>
  );
}

/** Adds its text to the form's values as `tags`, so that a text that does not parse is refused on saving. */
function TagsField() {
  const { get, set } = useDocument();
  const [first] = useState(() => (isObject(get(["tags"])) ? tagsOf({ tags: get(["tags"]) as Tags }) : ""));
  function onInput(text: string) {
    try {
      set(["tags"], text.trim() ? tagsIn(text) : undefined);
    } catch {
      // It is still being typed.
    }
  }
  return <Input {...TAGS} value={first} onInput={onInput} />;
}

function DeviceFields() {
  return (
    <>
      <TagsField />
      <More label="Its gateway" keys={["gateway"]}>
        <Bound at={["gateway"]} label="The device that may speak for it, as PRODUCT/DEVICE" />
      </More>
      {!ownScope() && (
        <More label="Its own client id, limits and permissions" keys={["client_id", "limits", "permissions"]}>
          <Bound at={["client_id"]} label="A further client id" />
          <Limit name="publish_rate_max" label="Messages a second" unset="as its product" />
          <Limit name="publish_bytes_rate_max" label="Bytes a second" unset="as its product" />
          <Permissions hint="These come before those of its product." />
        </More>
      )}
    </>
  );
}

/** The name that stands in the form or in its JSON, without the blanks that were pasted with it. */
export function nameIn(record: Record<string, unknown>): string {
  const name = typeof record.name === "string" && record.name.trim();
  if (!name) throw new Error("The name is missing.");
  if (/^\.\.?$/.test(name)) throw new Error("A browser cannot send this name. Choose another one.");
  return name;
}

async function create<T>(area: string, names: string[], query: string, record: object): Promise<T> {
  const told = await change<T>("PUT", `/v1/${area}/${pathOf(names)}?revision=0${query}`, record);
  // A change of the view closes the dialog, so it must be over before the next one opens.
  if (goOn(`#/${area}/${pathOf(names)}`)) {
    await new Promise((done) => addEventListener("hashchange", done, { once: true }));
  }
  return told;
}

export const addProduct = (): Question => ({
  title: "New product",
  submit: "Create",
  wide: true,
  parts: (
    <Document text={NEW_PRODUCT}>
      <Bound at={["name"]} label="Name" example="thermo" required />
      <ProductFields />
    </Document>
  ),
  async run({ document }) {
    const record = objectOf(document);
    const name = nameIn(record);
    const { warning } = await create<Product>("products", [name], "", { ...record, name });
    return warning ? `The product is created, but ${warning}.` : "The product is created.";
  },
});

function NewDevice({ products, first }: { products: Product[]; first?: string }) {
  const [chosen, choose] = useState(first);
  const prefix = ownScope()?.tag && ownScope()?.name_prefix;
  const product = products.find(({ name }) => name === chosen);
  const options = products.map(({ name }): [string, string] => [name, name]);
  return (
    <>
      <Input
        name="product"
        label="Product"
        options={first ? options : [["", "Choose one"], ...options]}
        value={product?.name}
        hint={product?.description}
        required
        onInput={choose}
      />
      {product && (
        <CredentialFields key={product.name} ways={[...waysOf(product), ["none", "Nothing that is stored here"]]} />
      )}
      <Document text={prefix ? pretty({ name: prefix }) : "{}"}>
        <Bound
          at={["name"]}
          label="Name"
          example="d1 or ann@example.com"
          hint={prefix && `It must begin with ${prefix}`}
          required
        />
        <DeviceFields />
      </Document>
    </>
  );
}

/** The product decides what a device may do, so none is preselected unless the person came from it. */
export const addDevice = (products: Product[], first?: string): Question => ({
  title: "New device",
  submit: "Create",
  parts: <NewDevice products={products} first={products.find(({ name }) => name === first)?.name} />,
  async run({ product = "", way, password, document, tags }) {
    tagsIn(tags);
    const record = objectOf(document);
    const name = nameIn(record);
    const secret = way === "secret" && !record.secrets ? newSecret() : undefined;
    const told = await create<Told>("devices", [product, name], way === "password" ? "&generate=password" : "", {
      ...record,
      name,
      ...(password && { password }),
      ...(secret && { secrets: [secret] }),
    });
    return told.password || secret ? reveal({ ...told, secret }, product, name) : "The device is created.";
  },
});

/** As the hub makes them: 256 bits in base64. It is sent with the new device, so that one request does all. */
const newSecret = () => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));

/** The hub keeps the restrictions that a request leaves out, so those that the form has removed are sent as null. */
function namingRemovals(before: Record<string, unknown>, after: Record<string, unknown>) {
  const named = { ...after };
  for (const key of RESTRICTIONS) if (key in before) named[key] ??= null;
  if (before.limits && isObject(named.limits)) {
    named.limits = { ...Object.fromEntries(Object.keys(before.limits).map((key) => [key, null])), ...named.limits };
  }
  if (isObject(before.enrolment) && before.enrolment.claims) {
    named.enrolment = { claims: [], ...(named.enrolment as object) };
  }
  return named;
}

export const edit = (path: string, title: string, { revision, ...record }: Device | Product): Question => ({
  title: `Edit ${title}`,
  submit: "Save",
  wide: true,
  body: "key" in record && <small>Secrets stay as they are while the JSON has their count in their place.</small>,
  parts: (
    <Document
      text={pretty({
        ...record,
        last_seen_ms: undefined,
        certificate_ends_s: undefined,
        issued_certificates: undefined,
        barred: undefined,
        warning: undefined,
      })}
    >
      {"key" in record ? <DeviceFields /> : <ProductFields />}
    </Document>
  ),
  async run({ document, tags }) {
    tagsIn(tags);
    const changed = namingRemovals(record, objectOf(document));
    const { warning } = await change<Product>("PUT", withQuery(path, { revision }), changed);
    return warning ? `Saved, but ${warning}.` : "Saved.";
  },
});
