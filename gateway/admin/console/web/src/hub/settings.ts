// The settings of queues and streams. test/formats/format_tables.cc writes the rows from the hub's own tables.
type Kind = "seconds" | "ms" | "bytes" | "count" | "text" | "flag" | "lines" | "schedule" | "json";
export type Setting = [name: string, label: string, kind: Kind, unset: string, group: string];

// prettier-ignore
export const QUEUE_SETTINGS: Setting[] = [
  // <!-- format_tables: queue -->
  // <!-- end -->
];

// prettier-ignore
export const STREAM_SETTINGS: Setting[] = [
  // <!-- format_tables: stream -->
  // <!-- end -->
];
