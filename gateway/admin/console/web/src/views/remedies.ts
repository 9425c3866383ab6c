// Where an alarm is dealt with in the console, and by which of its actions.
import { encode, withQuery } from "../route";
import { linkOf, ruleLink } from "./queues/model";

export interface Place {
  label: string;
  link: string;
  /** The hub's own remedy names the command line. */
  remedy?: string;
}

const SEND_BACK =
  "Open the queue, where each message shows its reason. Fix that, and choose Send back all. Delete or Purge ends those that you do not need.";
const USAGE = "Usage shows who holds what.";

const queue = (name: string, remedy: string): Place => ({ label: "Open the queue", link: linkOf(name), remedy });
const rule = (id: string, remedy: string): Place => ({ label: "Open the rule", link: ruleLink(id), remedy });
const view = (label: string, link: string, remedy?: string): Place => ({ label: `Open ${label}`, link, remedy });

function placeOfExpiry(subject: string): Place {
  const [kind, name = ""] = subject.split(":");
  const remedy = "Bring the readers back, or lengthen the retention under Settings.";
  if (kind === "stream") return view("the stream", `#/streams/${encode(name)}`, remedy);
  return kind === "queue" ? queue(name, remedy) : view("Clients", "#/clients?backlog=true");
}

/** By the kind of the alarm, from its subject. */
const PLACES: Record<string, (subject: string) => Place> = {
  dead_letters: (name) => queue(name, SEND_BACK),
  parked: (name) => queue(name, SEND_BACK),
  parking_full: () =>
    view("the parking queues", "#/queues?name=parked.&order=messages", "Choose Send back all or Purge in the largest."),
  queue_old: (name) => queue(name, "Start or add consumers. The queue's page shows what waits."),
  queue_full: (name) => queue(name, "Start or add consumers, raise the limits under Settings, or enlarge the disk."),
  messages_expired: placeOfExpiry,
  rule_failing: (id) => rule(id, "Rules shows the failures under In force. Fix the rule, or what the devices send."),
  rule_suspended: (id) => rule(id, "Make the rule cheaper, and choose Save and activate."),
  sink_failing: () => view("Sinks", "#/sinks", "Fix the endpoint, or Edit the sink. Then choose Retry now."),
  outbox_full: () => view("Sinks", "#/sinks", "Sinks shows why deliveries wait. Edit or Resume the sink there."),
  group_lag: (name) =>
    view("the group", `#/groups/${encode(name)}`, "Start or add consumers, or Delete the group if nobody needs it."),
  streams_full: () =>
    view("Streams", "#/streams", "Let the groups catch up, or Truncate a stream, or shorten its retention."),
  job_stopped: (name) =>
    view("the job", `#/jobs/${encode(name)}`, "The job lists the devices that have failed. Resume or Cancel it there."),
  device_certificates: (product) =>
    view(
      "the devices",
      withQuery("#/devices", { product, expires_within: "30d" }),
      "Have them renew. Give a New one-time secret to one that cannot, and Disable those that are out of service.",
    ),
  refusals: () => view("Refused", "#/refusals", "See who was refused and why. Fix the cause, or ban the source."),
  inbox_full: (prefix) =>
    view("the client", withQuery("#/clients", { prefix }), "Bring it back, or choose Clear inbox or End session."),
  sessions_abandoned: () =>
    view("Clients", "#/clients?backlog=true", "Bring the clients back, or choose End session on their pages."),
  backlog_room: () => view("Usage", "#/usage", `${USAGE} Have that backlog consumed or deleted, or enlarge the disk.`),
  budget_full: () => view("Usage", "#/usage", `${USAGE} Fix that client, or hold it with Set quota.`),
  quota_full: () => view("Usage", "#/usage", `${USAGE} Remove what is not needed, or raise it with Set quota.`),
  needs_sets: (sets) => view("Cluster", "#/cluster", `Choose Grow, and ask for ${sets} sets in all.`),
  node_away: () => view("Cluster", "#/cluster"),
};

/** Undefined for the alarm about losses, whose list stands above it. */
export function placeOf(kind: string, subject: string, node: string | null): Place | undefined {
  if (kind === "messages_lost") return undefined;
  // The subject * stands for further alarms of its kind.
  const place = subject === "*" ? undefined : PLACES[kind]?.(subject);
  return place ?? (node ? view("the log", withQuery("#/log", { node })) : view("Cluster", "#/cluster"));
}
