// Where clients connect: the listeners of a node, each with command lines that try it.
import { peers } from "../../hub/failover";
import { useRead, useWatch } from "../../hub/hooks";
import { may, session } from "../../hub/session";
import { useRoute, withQuery } from "../../route";
import { useStore } from "../../store";
import { type Field, Block, Card, Copy, Facts, Filters, Loaded, Manual, Name, Notice, Sentence, View } from "../../ui";
import { deviceLink } from "../clients/model";
import { type Device, type DevicePage, type Product, SCHEMES, namesOf, pathOf } from "../devices/model";
import {
  type Listener,
  type Login,
  hostOf,
  isSecure,
  isWebSocket,
  linesOf,
  needsOf,
  schemeFor,
  topicsOf,
  urlOf,
} from "./lines";

const PROTOCOLS = {
  mqtt: ["MQTT", "devices/mqtt.md"],
  http: ["HTTP", "devices/device-http.md"],
  coap: ["CoAP", "devices/coap.md"],
  kafka: ["Kafka", "apps/streams.md"],
} as const;

const TRANSPORTS = { tcp: "TCP", tls: "TLS", ws: "WebSocket", wss: "WebSocket and TLS", udp: "UDP", dtls: "DTLS" };

interface Props {
  listener: Listener;
  host: string;
  products: Product[];
  /** The device that the person has named. */
  chosen?: Device;
  /** The CA that verifies the listener, as PEM. Empty if the node does not have it, and undefined if that is not known. */
  authority?: string;
}

function loginsOf({ auth, anonymous }: Listener): string {
  const names = new Map([...SCHEMES, ["token", "Token of an app"]]);
  return [...auth.map((scheme) => names.get(scheme) ?? scheme), anonymous && "Anonymous"].filter(Boolean).join(", ");
}

/** Whether a client gets in without being a registered device. */
const takesOthers = ({ protocol, anonymous, auth, client_certificate }: Listener) =>
  protocol === "kafka" || anonymous || (!auth.length && client_certificate === "required");

/** The chosen device, or the first of a product that fits if a device is needed. Undefined while it is read. */
function useLogin({ listener, products, chosen }: Props): { product?: Product; login?: Login } | undefined {
  // `causeway init` keeps the logins of applications in the product "apps".
  const rank = ({ name }: Product) => (name === listener.product ? 0 : name === "apps" ? 2 : 1);
  const fitting = products.filter((one) => schemeFor(listener, one)).sort((a, b) => rank(a) - rank(b));
  const product = chosen ? fitting.find(({ name }) => name === chosen.product) : !takesOthers(listener) && fitting[0];
  const first = useRead<DevicePage>(
    !chosen && !!product && withQuery("/v1/devices", { product: product.name, max: 1 }),
  );
  if (!product) return {};
  if (!chosen && !first.data && !first.error) return undefined;
  const device = chosen ?? first.data?.devices[0];
  return { product, login: device && { device, product, scheme: schemeFor(listener, product) ?? "" } };
}

function Preparations({ listener, host, authority, login }: Props & { login?: Login }) {
  const { ca, certificate, password, psk, token } = needsOf(listener, login);
  const sentences = [
    ca && "ca.crt is the CA certificate that verifies the hub.",
    ca && authority === "" && "The node does not have it, so get it from whoever issued the hub's certificate.",
    ca && host !== listener.host && `The hub's certificate must name ${host}. Otherwise use ${listener.host}.`,
    certificate && "client.crt and client.key are the client's certificate and private key.",
    password && "Set the shell variable PASSWORD to the device's password.",
    psk && listener.protocol === "mqtt" && "Set the shell variable PSK_HEX to the pre-shared key in hexadecimal.",
    psk && listener.protocol === "coap" && "Set the shell variable PSK to the pre-shared key.",
    token && "Set the shell variable TOKEN to a token from `causeway token create app --read-stream NAME`.",
  ].filter(Boolean);
  return login || sentences.length ? (
    <p>
      {login && <>The commands below log in as {deviceLink(login.device.key)}. </>}
      <Sentence of={sentences.join(" ")} />
    </p>
  ) : null;
}

function Trial(props: Props) {
  const { listener, host, chosen } = props;
  const found = useLogin(props);
  if (found === undefined) return <p aria-busy="true">Loading…</p>;
  const { product, login } = found;
  if (!login && !takesOthers(listener)) {
    if (chosen)
      return <p class="muted">This listener accepts no password, certificate or pre-shared key of this device.</p>;
    return (
      <p class="muted">
        {product
          ? `No device was found in the product ${product.name}.`
          : "No device was found that can log in here with a password, a certificate or a pre-shared key."}{" "}
        To get commands to try, <a href="#/devices">add a device</a>
        {product && ", or name one above"}.
      </p>
    );
  }
  if (listener.protocol === "http" && needsOf(listener, login).password && login?.device.name.includes(":"))
    return <p class="muted">HTTP cannot send a password for {deviceLink(login.device.key)}, whose name has a colon.</p>;
  const { topic } = topicsOf(listener, login);
  const lines = linesOf(listener, host, login);
  return (
    <>
      {lines.length > 0 && <Preparations {...props} login={login} />}
      {lines.map(({ purpose, text }) => (
        <div class="stack tight" role="group" aria-label={purpose}>
          <h3>{purpose}</h3>
          <div class="line">
            <Block text={text} />
            <Copy text={text} />
          </div>
        </div>
      ))}
      {login && !topic && (
        <Notice tone="warn">
          There is no command to publish, because the permissions of {deviceLink(login.device.key)} and its product
          suggest no topic for QoS 1.
        </Notice>
      )}
      {topic && listener.protocol !== "kafka" && may("subscribe") && (
        <p>
          <a href={withQuery("#/messages", { filter: topic })}>
            Watch <Name of={topic} /> in the console
          </a>
        </p>
      )}
    </>
  );
}

function ListenerCard(props: Props) {
  const { listener, host, authority } = props;
  const [protocol, page] = PROTOCOLS[listener.protocol] ?? [listener.protocol, ""];
  const local = /^(127\.|\[::1\]:|localhost:)/.test(listener.bind);
  function content() {
    if (listener.proxy_protocol)
      return <p class="muted">It expects the PROXY protocol, so clients connect to your load balancer instead.</p>;
    if (isWebSocket(listener))
      return <p class="muted">Give this address to a library that speaks MQTT over WebSocket, such as MQTT.js.</p>;
    return listener.protocol in PROTOCOLS && <Trial {...props} />;
  }
  return (
    <Card
      title={`${protocol} over ${TRANSPORTS[listener.type]}`}
      actions={<Manual page={page}>{protocol} in the manual</Manual>}
    >
      <Facts
        of={{
          Address: <Name of={urlOf(listener, host)} />,
          "Reachable from": local && "The node's own machine only",
          Encryption: !local && !isSecure(listener) && "None",
          "CA certificate": authority && (
            <a href={`data:application/x-pem-file,${encodeURIComponent(authority)}`} download="ca.crt">
              Download ca.crt
            </a>
          ),
          Login: loginsOf(listener),
          "Client certificate": listener.client_certificate === "required" && "Required",
          "Product of its users": listener.product && (
            <Name of={listener.product} to={`#/products/${listener.product}`} />
          ),
        }}
      />
      {content()}
    </Card>
  );
}

const DEVICE: Field = { name: "device", label: "Device to connect", example: "PRODUCT/NAME", trim: true };

const nodeChoice = (nodes: { name: string }[]): Field => ({
  name: "node",
  label: "Node",
  options: [["", "Any"], ...nodes.map(({ name }): [string, string] => [name, name])],
});

export function Connect() {
  const { node: wanted, device: key } = useRoute().query;
  const answer = useWatch<{ nodes: { name: string; listeners: Listener[] }[] }>("/v1/listeners");
  const products = useWatch<{ products: Product[] }>("/v1/products");
  const isKey = !!key && /^[^/]+\/./.test(key);
  const device = useRead<Device>(isKey && `/v1/devices/${pathOf(namesOf(key))}`);
  const others = useStore(peers).nodes;
  const nodes = answer.data?.nodes ?? [];
  // A node that is no gateway has no listeners.
  const node = nodes.find(({ name, listeners }) => (wanted ? name === wanted : listeners.length));
  const authorities = useRead<{ nodes: { name: string; authorities: string[] }[] }>(
    !!node?.listeners.some(isSecure) && "/v1/listeners/authorities",
  ).data?.nodes.find(({ name }) => name === node?.name)?.authorities;
  const url = node?.name === session.value?.node ? location.href : others.find(({ name }) => name === node?.name)?.url;
  const reached = url && new URL(url).hostname;
  return (
    <View title="Connect">
      <Loaded from={answer}>
        {() => (
          <>
            <p class="muted">
              Clients connect to these listeners.{" "}
              {node && nodes.length > 1 && (
                <>
                  They belong to node <Name of={node.name} />, but a client may use any node.
                </>
              )}
            </p>
            <Filters submit="Show" fields={nodes.length > 1 || wanted ? [DEVICE, nodeChoice(nodes)] : [DEVICE]} />
            <Notice tone="bad">{key && (isKey ? device.error?.message : "Name a device as PRODUCT/NAME.")}</Notice>
            {!node?.listeners.length && (
              <p class="empty">
                No listener is known. Choose another node, or add one under "listeners" in the configuration.
              </p>
            )}
            <Loaded from={products}>
              {(all) =>
                (!key || device.data) &&
                node?.listeners.map((listener, at) => (
                  <ListenerCard
                    key={`${listener.type} ${listener.bind}`}
                    listener={listener}
                    host={hostOf(listener, reached)}
                    products={all.products}
                    chosen={device.data}
                    authority={authorities?.[at]}
                  />
                ))
              }
            </Loaded>
          </>
        )}
      </Loaded>
    </View>
  );
}
