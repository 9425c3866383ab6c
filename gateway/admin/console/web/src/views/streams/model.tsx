// Streams and consumer groups as the API tells them (docs/stream-api.md).
import { encode } from "../../route";
import { Name } from "../../ui";

export type Counts = Record<"appended" | "retained" | "expired" | "compacted" | "deleted" | "bytes", number>;

export interface GroupRow {
  name: string;
  state: string;
  members: number;
  lag: number;
}

export interface Settings {
  partitions: number;
  partition_by: string;
  delete: boolean;
  compact: boolean;
  retention_ms: number | null;
  retention_bytes: number | null;
  compaction_lag_ms: number;
  tombstone_retention_ms: number;
  max_batch_bytes: number;
  captures: string[];
  publish_topic: string;
  publish_qos: number;
}

export interface Stream extends Settings {
  name: string;
  revision: number;
  declared: boolean;
  counts: Counts;
  offsets: (Record<"partition" | "set" | "start" | "end" | "oldest_at_ms", number> & { counts: Counts })[];
  groups: GroupRow[];
}

export const pathOf = (name: string) => `/v1/streams/${encode(name)}`;
export const linkOf = (name: string) => `#/streams/${encode(name)}`;
export const streamLink = (name: string) => <Name of={name} to={linkOf(name)} />;

export const PARTITION = { name: "partition", label: "Partition", example: "all", type: "number" } as const;
