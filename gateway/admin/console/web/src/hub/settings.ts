// The settings of queues and streams. test/formats/format_tables.cc writes the rows from the hub's own tables.
type Kind = "seconds" | "ms" | "bytes" | "count" | "text" | "flag" | "lines" | "schedule" | "json";
export type Setting = [name: string, label: string, kind: Kind, unset: string, group: string];

// prettier-ignore
export const QUEUE_SETTINGS: Setting[] = [
  // <!-- format_tables: queue -->
  ["visibility_timeout_s","Lease","seconds","0 s","Delivery"],
  ["retention_s","Retention","seconds","until acknowledged","Storage"],
  ["delay_s","Delay","seconds","none","Delivery"],
  ["wait_s","Long poll","seconds","none","Delivery"],
  ["rewind_s","Keep for a rewind","seconds","nothing","Storage"],
  ["retry_s","Retry schedule","schedule","1, 2, 4 … 512 s","Retries"],
  ["max_receive_count","Attempts at most","count","no limit","Retries"],
  ["dead_letter","Dead letters go to","text","nowhere","Retries"],
  ["max_messages","Messages in each set","count","the hub's limit","Storage"],
  ["max_bytes","Size in each set","bytes","the hub's limit","Storage"],
  ["max_message_bytes","Largest payload","bytes","any","Storage"],
  ["ordered","In order by key","flag","","Delivery"],
  ["spread","Spread over the sets","flag","","Delivery"],
  ["standby","Standby set","flag","","Delivery"],
  ["allow_qos0","Allow MQTT at QoS 0","flag","","Delivery"],
  ["deduplicate_by_content","Deduplicate by content","flag","","Delivery"],
  ["check_after_s","Check back after","seconds","","Transactions"],
  ["max_checks","Check-backs at most","count","no limit","Transactions"],
  ["transaction_timeout_s","Roll back after","seconds","never","Transactions"],
  ["push","Push to","json","nowhere","Endpoints"],
  ["check","Check back at","json","nowhere","Endpoints"],
  ["description","Description","text","none","Ownership"],
  ["owner","Owner","text","nobody","Ownership"],
  ["rights","Rights of apps","json","none","Ownership"],
  ["labels","Labels","json","none","Ownership"],
  // <!-- end -->
];

// prettier-ignore
export const STREAM_SETTINGS: Setting[] = [
  // <!-- format_tables: stream -->
  ["partitions","Partitions","count","",""],
  ["partition_by","Partition by","text","publisher, or topic if it compacts",""],
  ["delete","Delete by age and size","flag","",""],
  ["compact","Compact by key","flag","",""],
  ["retention_ms","Retention","ms","no limit",""],
  ["retention_kind","Kind of retention","text","default, until a retention is written",""],
  ["retention_bytes","Size of a partition","bytes","no limit",""],
  ["compaction_lag_ms","Compact after","ms","",""],
  ["tombstone_retention_ms","Keep tombstones","ms","",""],
  ["max_batch_bytes","Largest batch","bytes","",""],
  ["captures","Captures","lines","",""],
  ["publish_topic","Publish to topic","text","",""],
  ["publish_qos","QoS","count","",""],
  // <!-- end -->
];
