// What the API says of clients (docs/operate/clients.md), and how other views name one.
import { encode } from "../../route";
import { type Carried, Badge, Name } from "../../ui";
import { deviceUrl } from "../devices/model";

/** `user` is there if the device logged in as a user, and then has its key. */
export interface Identity {
  product?: string;
  device?: string;
  user?: string;
}

export interface Denied {
  action: "publish" | "subscribe" | "will";
  topic: string;
  topic_cut?: boolean;
  qos: number;
  retain: boolean;
  source?: "product" | "device" | "listener" | "login";
  /** Counted from 1, in the source's list as it was then. */
  permission?: number;
  permission_topic?: string;
}

export interface Connection {
  node: string;
  listener: string;
  address: string;
  protocol: string;
  tls: boolean;
  websocket: boolean;
  identity: Identity & { scheme: string; username?: string };
  certificate_end_ms?: number;
  connected_ms: number;
  keep_alive_s: number;
  counters: Record<
    "messages_in" | "messages_out" | "bytes_in" | "bytes_out" | "denied_publishes" | "dropped_qos0",
    number
  > & { refused_publishes?: number };
}

export interface ClientRow {
  client_id: string;
  handle: string;
  set: number;
  connected: boolean;
  subscription_count: number;
  inbox_messages: number;
  inbox_bytes: number;
  in_flight: number;
  dropped: number;
  session_expiry_s: number;
  expires_ms?: number;
  connection?: Connection;
}

export interface Why {
  connected: boolean;
  cause: string;
  why: string;
  /** The connection with this id, and those of the device whose key it is. */
  connections?: (Connection & { client_id: string })[];
  denial?: ClientEvent;
  /** The key of the device that the client has logged in as, or whose id it has. */
  device?: string;
  /** The hub has made this id, so the client returns with another. */
  assigned_id?: boolean;
}

export interface StoredMessage extends Carried {
  topic?: string;
  qos: number;
  payload_bytes: number;
  publisher?: string;
  expires_ms?: number;
}

export interface ClientDetails extends ClientRow {
  subscriptions: { filter: string; handle: string; qos: number }[];
  inbox: (StoredMessage & { number: number; state: string })[];
  will?: StoredMessage;
  /** The key of the user who owns the session. */
  user?: string;
}

export interface ClientEvent {
  kind: "connected" | "disconnected" | "refused" | "denied";
  time_ms: number;
  first_ms: number;
  count: number;
  node: string;
  address?: string;
  client_id?: string;
  name?: string;
  reason: string;
  remedy?: string;
  protocol?: string;
  websocket?: boolean;
  identity?: Identity;
  denied?: Denied;
}

/** A long id may have been cut, and would then lead to another client. */
export const clientLink = (id?: string) =>
  id && <Name of={id} to={new TextEncoder().encode(id).length < 125 && `#/clients/${encode(id)}`} />;

export const deviceLink = (key?: string) => key && <Name of={key} to={deviceUrl(key)} />;

export const keyOf = ({ product, device }: Identity = {}) => device && `${product}/${device}`;

export function protocolOf({ protocol, websocket }: { protocol?: string; websocket?: boolean } = {}) {
  if (protocol === "http" || protocol === "coap") return protocol === "http" ? "HTTP" : "CoAP";
  return protocol && `MQTT ${protocol}${websocket ? " over WebSocket" : ""}`;
}

/** The device or user behind a connection or an event, and its protocol. */
export function Who({ of }: { of?: { identity?: Identity; protocol?: string; websocket?: boolean } }) {
  const key = keyOf(of?.identity);
  const protocol = protocolOf(of);
  return (
    <>
      {key && (
        <>
          {of?.identity?.user ? "User" : "Device"} {deviceLink(key)}
        </>
      )}
      {protocol && (key ? <small>{protocol}</small> : protocol)}
    </>
  );
}

export function Presence({ connected }: { connected: boolean }) {
  return connected ? <Badge tone="good">connected</Badge> : <Badge>offline</Badge>;
}
