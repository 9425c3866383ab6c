// Streams and consumer groups as the API tells them (docs/reference/stream-api.md).
import { may, ownScope } from "../../hub/session";
import { encode } from "../../route";
import { Name } from "../../ui";

export type Counts = Record<"appended" | "retained" | "expired" | "compacted" | "deleted" | "bytes", number>;

export interface GroupRow {
  name: string;
  state: string;
  members: number;
  lag: number;
}

export interface Stream {
  partitions: number;
  compact: boolean;
  publish_topic: string;
  name: string;
  revision: number;
  declared: boolean;
  gives_way: boolean;
  reaches_back_to_ms: number | null;
  counts: Counts;
  offsets: (Record<"partition" | "set" | "start" | "end" | "oldest_at_ms", number> & { counts: Counts })[];
  groups: GroupRow[];
  [setting: string]: unknown;
}

export const pathOf = (name: string) => `/v1/streams/${encode(name)}`;
export const linkOf = (name: string) => `#/streams/${encode(name)}`;
export const streamLink = (name: string) => <Name of={name} to={linkOf(name)} />;

export const PARTITION = { name: "partition", label: "Partition", example: "all", type: "number" } as const;

export const mayChangeStreams = () => may("streams") && !ownScope();
