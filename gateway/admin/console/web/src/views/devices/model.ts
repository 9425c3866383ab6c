// What the API says of products and devices (docs/devices/devices.md).
import { encode } from "../../route";

export interface Registered {
  name: string;
  revision: number;
  enabled: boolean;
  problem?: string;
  /** Names a permission that never applies. */
  warning?: string;
  permissions?: { effect: string; action: string; topics?: string[]; qos?: number[] }[];
  limits?: Record<string, number>;
}

export interface Product extends Registered {
  description?: string;
  auth?: string[];
  registration?: { enabled: boolean };
  register_on_connect?: boolean;
  enrolment?: { enabled?: boolean };
  shadows?: boolean;
  commands?: boolean;
  dialect?: string;
}

export interface Device extends Registered {
  key: string;
  product: string;
  client_id?: string;
  /** The key of the device that may speak for it. */
  gateway?: string;
  secrets?: number;
  passwords?: number;
  certificates?: unknown[];
  certificate_ends_s?: number;
  /** How many certificates of the hub it can log in with. */
  issued_certificates?: number;
  barred?: boolean;
  tags?: Record<string, string>;
  /** Null: never. */
  last_seen_ms?: number | null;
}

export interface Listed extends Device {
  online?: boolean;
  client_ids?: string[];
  /** The values of its shadow that a search has tested, by their paths. */
  matched?: Record<string, unknown>;
}

export interface DevicePage {
  devices: Listed[];
  counts?: { product: string; all: number; online: number; disabled: number }[];
  /** How many records were looked at. */
  examined?: number;
}

export const SCHEMES: [string, string][] = [
  ["password", "Password"],
  ["x509", "Certificate"],
  ["psk", "Pre-shared key"],
  ["hmac", "Signed user name"],
  ["scram", "SCRAM"],
  ["jwt", "JWT"],
  ["http", "HTTP callback"],
];

/** The registry takes the colon of a name as it is. */
export const pathOf = (names: string[]) => names.map(encode).join("/").replaceAll("%3A", ":");

/** A product's name has no slash, but a device's may. */
export const namesOf = (key: string) => [key.slice(0, key.indexOf("/")), key.slice(key.indexOf("/") + 1)];

export const deviceUrl = (key: string) => `#/devices/${pathOf(namesOf(key))}`;
