// What the API says of the kinds of sink that write to a database, a broker or a store (docs/rules/sinks.md).
import { words } from "../../text/format";

export const KINDS_PATH = "/v1/sink-kinds";

export interface Setting {
  name: string;
  type: "text" | "url" | "secret" | "number" | "flag" | "choice" | "texts" | "topic_maps";
  help: string;
  required: boolean;
  default?: string | number | boolean | null;
  choices?: string[];
}

export interface SinkKind {
  /** Also the name of its action. */
  type: string;
  title: string;
  settings: Setting[];
  batch: Record<"max_items" | "wait_ms" | "max_bytes", number>;
  action_keys: string[];
  action_map: string;
  /** The body of its action cannot be a text. */
  json_only: boolean;
}

export interface SinkKinds {
  kinds: SinkKind[];
}

const SPELT: Record<string, string> = { url: "URL", sasl: "SASL", alpn: "ALPN", qos: "QoS", org: "Organization" };

/** The label of a key's field. */
export const labelOf = (key: string) =>
  SPELT[key] ?? words(key).replace(/ s$/, " in seconds").replace(/ ms$/, " in ms");
