// From a listener and a device to the command lines that try them. Nothing here asks the hub.
import { joined, shell } from "../../text/shell";
import type { Device, Product } from "../devices/model";

/** An item of GET /v1/listeners. */
export interface Listener {
  protocol: "mqtt" | "kafka" | "http" | "coap";
  type: "tcp" | "tls" | "ws" | "wss" | "udp" | "dtls";
  bind: string;
  host: string;
  port: number;
  auth: string[];
  anonymous: boolean;
  product: string;
  client_certificate: "none" | "optional" | "required";
  proxy_protocol: boolean;
}

/** Who logs in, and with which of the listener's schemes. */
export interface Login {
  scheme: string;
  device: Device;
  product: Product;
}

export interface Line {
  purpose: string;
  text: string;
}

/** What a client without a login uses. */
const ANY = { topic: "hello/world", filter: "hello/#" };
const PAYLOAD = '{"temp":31}';

export const isSecure = ({ type }: Listener) => ["tls", "wss", "dtls"].includes(type);

export const isWebSocket = ({ type }: Listener) => type.startsWith("ws");

/**
 * `reached` is the host of a URL at which the browser reaches the listener's node. Kafka's clients are always sent
 * on to the advertised host, so no other host would work for them.
 */
export function hostOf({ protocol, bind, host }: Listener, reached?: string): string {
  const everywhere = bind.startsWith("[::]:") || (bind.startsWith("0.0.0.0:") && !reached?.startsWith("["));
  return reached && everywhere && protocol !== "kafka" ? reached.replace(/^\[|\]$/g, "") : host;
}

const addressOf = ({ port }: Listener, host: string) => `${host.includes(":") ? `[${host}]` : host}:${port}`;

export function urlOf(listener: Listener, host: string): string {
  const address = addressOf(listener, host);
  if (listener.protocol === "kafka") return address;
  if (isWebSocket(listener)) return `${listener.type}://${address}/mqtt`;
  return `${listener.protocol}${isSecure(listener) ? "s" : ""}://${address}`;
}

/** The scheme by which a command-line client can log in here as a device of the product, if there is one. */
export function schemeFor(listener: Listener, { enabled, auth = [] }: Product): string | undefined {
  // The hub takes a certificate before a password, so a certificate that it demands is the login. curl has no PSK.
  const schemes = [listener.client_certificate === "required" && "x509", "password", "http", "x509"];
  return [...schemes, listener.protocol !== "http" && "psk"].find(
    (one): one is string => enabled && !!one && listener.auth.includes(one) && auth.includes(one),
  );
}

/** The first filter that the permissions of the device or its product allow at QoS 1, with its variables filled in. */
function allowedFilter(listener: Listener, { device, product }: Login, action: string): string | undefined {
  const username = listener.product === product.name ? device.name : "";
  const values = new Map(Object.entries({ product: product.name, device: device.name, username }));
  const variable = /\$\{([^}]*)\}/g;
  const isUsable = ([, name = ""]: string[]) => /^[^+#/$][^+#/]*$/.test(values.get(name) ?? "");
  return [...(device.permissions ?? []), ...(product.permissions ?? [])]
    .filter((one) => one.effect === "allow" && [action, "both"].includes(one.action) && (one.qos?.includes(1) ?? true))
    .flatMap((one) => one.topics ?? [])
    .find((filter) => !/^\$(?!\{)/.test(filter) && [...filter.matchAll(variable)].every(isUsable))
    ?.replace(variable, (_, name: string) => values.get(name) ?? "");
}

/** What the lines publish to and subscribe to. Either is undefined if no permission of the login suggests one. */
export function topicsOf(listener: Listener, login?: Login): Partial<typeof ANY> {
  if (!login) return ANY;
  const topic = allowedFilter(listener, login, "publish")?.replace(/\/#$/, "").replace(/[+#]/g, "hello");
  return { topic, filter: allowedFilter(listener, login, "subscribe") };
}

/** What a line has to present, besides the hub's CA. */
export function needsOf(listener: Listener, login?: Login) {
  const psk = login?.scheme === "psk";
  return {
    psk,
    ca: isSecure(listener) && !psk,
    certificate: login?.scheme === "x509" || (listener.client_certificate === "required" && !psk),
    password: login?.scheme === "password" || login?.scheme === "http",
    token: listener.protocol === "kafka" && !listener.anonymous,
  };
}

const pathOf = (topic: string) => topic.split("/").map(encodeURIComponent).join("/");

/**
 * Secrets are variables of the shell. No line has a client id, because the device's own would take over its
 * connection. A line is left out if its topic is not known.
 */
export function linesOf(listener: Listener, host: string, login?: Login): Line[] {
  const { topic, filter } = topicsOf(listener, login);
  const { psk, ca, certificate, password, token } = needsOf(listener, login);
  const url = urlOf(listener, host);
  const user = (login?.product.name === listener.product ? login.device.name : login?.device.key) ?? "";
  const line = (purpose: string, text?: string) => (text ? [{ purpose, text }] : []);
  switch (listener.protocol) {
    case "mqtt": {
      const options = joined(
        shell`-h ${host} -p ${listener.port} -V 5 -q 1`,
        ca && "--cafile ca.crt",
        certificate && "--cert client.crt --key client.key",
        password && shell`-u ${user} -P "$PASSWORD"`,
        psk && shell`--psk-identity ${user} --psk "$PSK_HEX"`,
      );
      return [
        ...line("Subscribe", filter && joined("mosquitto_sub", options, shell`-t ${filter} -v`)),
        ...line("Publish", topic && joined("mosquitto_pub", options, shell`-t ${topic} -m ${PAYLOAD}`)),
      ];
    }
    case "http": {
      const options = joined(
        ca && "--cacert ca.crt",
        certificate && "--cert client.crt --key client.key",
        password && shell`-u ${user}:"$PASSWORD"`,
      );
      return line(
        "Publish",
        topic && joined("curl", options, shell`-d ${PAYLOAD} ${`${url}/topics/${pathOf(topic)}`}`),
      );
    }
    case "coap": {
      // Option 15 is Uri-Query. Unlike the query of the URI, it needs no percent-encoding.
      const options = joined(
        ca && "-C ca.crt",
        certificate && "-c client.crt -j client.key",
        password && shell`-O ${`15,u=${user}`} -O "15,p=$PASSWORD"`,
        psk && shell`-u ${user} -k "$PSK"`,
      );
      // The hub drops a first level "ps".
      const target = topic && `${url}/${pathOf(topic).replace(/^ps(\/|$)/, "ps/$&")}`;
      return line("Publish", target && joined("coap-client-openssl", options, shell`-m post -e ${PAYLOAD} ${target}`));
    }
    case "kafka": {
      const security = [token && "SASL", ca ? "SSL" : "PLAINTEXT"].filter(Boolean).join("_");
      const options = joined(
        (token || ca) && `-X security.protocol=${security}`,
        ca && "-X ssl.ca.location=ca.crt",
        certificate && "-X ssl.certificate.location=client.crt -X ssl.key.location=client.key",
        token && '-X sasl.mechanism=PLAIN -X sasl.username=token -X sasl.password="$TOKEN"',
      );
      return line("List the streams", joined(shell`kcat -b ${url}`, options, "-L"));
    }
  }
}
