// What the API says of clients (docs/operate/clients.md), and how other views name one.
import { encode } from "../../route";
import { type Carried, Badge, Name } from "../../ui";

export interface Connection {
  node: string;
  listener: string;
  address: string;
  protocol: string;
  tls: boolean;
  websocket: boolean;
  identity: { scheme: string; product?: string; device?: string; username?: string };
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
}

export interface ClientEvent {
  kind: "connected" | "disconnected" | "refused";
  time_ms: number;
  first_ms: number;
  count: number;
  node: string;
  address?: string;
  client_id?: string;
  name?: string;
  reason: string;
  remedy?: string;
}

/** A long id may have been cut, and would then lead to another client. */
export const clientLink = (id?: string) =>
  id && <Name of={id} to={new TextEncoder().encode(id).length < 125 && `#/clients/${encode(id)}`} />;

export function Presence({ connected }: { connected: boolean }) {
  return connected ? <Badge tone="good">connected</Badge> : <Badge>away</Badge>;
}
