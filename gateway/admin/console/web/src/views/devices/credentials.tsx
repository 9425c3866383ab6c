// Giving a device something with which it can log in, by the schemes that its product takes.
import { useState } from "preact/hooks";
import { type Refusal, change, request } from "../../hub/request";
import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { type Field, type Question, type Values, Block, Copy, Input, Notice } from "../../ui";
import { type Device, type Product, pathOf } from "./model";

const SIGNING = ["hmac", "psk", "scram"];

/** What a device of this product can be given, with the likeliest first. */
export function waysOf({ auth = [] }: Partial<Product> = {}, device?: Device): [string, string][] {
  const passwords: [string, string][] = [
    ["password", "A generated password"],
    ["chosen", "A password that I choose"],
  ];
  const ways = auth.includes("password") ? passwords : [];
  const signing = SIGNING.filter((scheme) => auth.includes(scheme));
  if (!signing.length) return ways;
  const secret: [string, string] = ["secret", `A generated secret for ${signing.join(", ")}`];
  return device?.secrets && !device.passwords ? [secret, ...ways] : [...ways, secret];
}

/** Part of a Form, to whose values it adds `way` and perhaps `password`. */
export function CredentialFields({ ways }: { ways: [string, string][] }) {
  const [way, choose] = useState(ways[0]?.[0]);
  return (
    <div class="fields">
      <Input name="way" label="Logs in with" options={ways} onInput={choose} />
      {way === "chosen" && <Input name="password" label="Password" type="password" required />}
    </div>
  );
}

export interface Told {
  password?: string;
  secret?: string;
  warning?: string;
}

/** `name` is that of the device; a product has none. */
export function reveal({ password, secret, warning }: Told, product: string, name?: string): Question {
  const text = password ?? secret ?? "";
  const noun = password ? "password" : "secret";
  return {
    title: `The new ${noun}`,
    body: (
      <>
        <p>Copy it now. It is never shown again.</p>
        <Block text={text} />
        <Copy text={text} />
        <Notice tone="warn">{warning}</Notice>
        {name && password && (
          <>
            <p>The user name and the client id are:</p>
            <Block text={`${product}/${name}`} />
            <small>
              On a listener that names the product, the part behind the first slash is enough, with any client id.
            </small>
            {may("platform") && (
              <a href={withQuery("#/connect", { device: `${product}/${name}` })}>See how to connect it</a>
            )}
          </>
        )}
      </>
    ),
  };
}

const GRACE: Field = {
  name: "grace_s",
  label: "The old one stays valid",
  options: [
    ["86400", "For a day"],
    ["604800", "For a week"],
    ["0", "No longer"],
  ],
};

/** The request of docs/reference/device-api.md, "Rotate a device". Repeating it replaces a secret whose answer was lost. */
function rotation(path: string, revision: number) {
  let again: number | undefined;
  return ({ way, password, grace_s }: Values) =>
    change<Told>("POST", withQuery(`${path}/rotate`, { revision: again ? undefined : revision }), {
      grace_s: Number(grace_s ?? 0),
      generate: way === "password" ? way : undefined,
      clear_password: password,
      again,
    }).catch((problem: Refusal) => {
      if ([0, 503].includes(problem.status) && !problem.message.startsWith("nothing was done")) again = revision;
      if (problem.message.startsWith("two secrets are live"))
        throw new Error('Two are valid, and the device may use either. Choose "No longer" to end both.');
      throw problem;
    });
}

export async function renewDevice(device: Device): Promise<Question> {
  const { key, product, name, revision } = device;
  const kind = await request<Product>("GET", `/v1/products/${pathOf([product])}`);
  const ways = waysOf(kind, device);
  if (!ways.length)
    return {
      title: `${key} needs no secret`,
      body: `Its product takes only ${kind.auth?.join(", ")}. To give it a password, add that login to the product.`,
    };
  const rotate = rotation(`/v1/devices/${pathOf([product, name])}`, revision);
  return {
    title: `Make a new secret for ${key}?`,
    parts: <CredentialFields ways={ways} />,
    fields: device.secrets || device.passwords ? [GRACE] : [],
    async run(values) {
      const told = await rotate(values);
      return values.password ? "The password is set." : reveal(told, product, name);
    },
  };
}

export function renewProduct({ name, revision }: Product): Question {
  const rotate = rotation(`/v1/products/${pathOf([name])}`, revision);
  return {
    title: `Make a new secret for ${name}?`,
    body: "Devices sign with it when they fetch their own.",
    fields: [GRACE],
    run: async (values) => reveal(await rotate(values), name),
  };
}
