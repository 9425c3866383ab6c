// What the API says of products and devices (docs/devices/devices.md).
import { encode } from "../../route";

export interface Registered {
  name: string;
  revision: number;
  enabled: boolean;
  problem?: string;
  permissions?: { effect: string; action: string; topics?: string[]; qos?: number[] }[];
  limits?: Record<string, number>;
}

export interface Product extends Registered {
  description?: string;
  auth?: string[];
  registration?: { enabled: boolean };
  shadows?: boolean;
  commands?: boolean;
  dialect?: string;
}

export interface Device extends Registered {
  key: string;
  product: string;
  client_id?: string;
  secrets?: number;
  passwords?: number;
  certificates?: number;
  tags?: Record<string, string>;
}

export interface DevicePage {
  devices: (Device & { online?: boolean; client_ids?: string[] })[];
  /** How many records were looked at. */
  examined?: number;
}

/** The registry takes the colon of a name as it is. */
export const pathOf = (names: string[]) => names.map(encode).join("/").replaceAll("%3A", ":");

/** A product's name has no slash, but a device's may. */
export const namesOf = (key: string) => [key.slice(0, key.indexOf("/")), key.slice(key.indexOf("/") + 1)];
