// The views, in the order of the menu.
import type { FunctionComponent } from "preact";
import { may } from "../hub/session";
import { Alarms } from "../views/alarms";
import { Audit } from "../views/audit";
import { Clients } from "../views/clients/clients";
import { Log } from "../views/log";
import { Messages } from "../views/messages";
import { Cluster } from "../views/overview/cluster";
import { Overview } from "../views/overview/overview";
import { Queues } from "../views/queues/queues";
import { Topics } from "../views/topics";
import { Trace } from "../views/trace/trace";
import { fetched } from "./fetched";

export interface Entry {
  label: string;
  /** The first parts of the links that it shows. The menu leads to the first. */
  roots: string[];
  Component: FunctionComponent;
  /** By default, to whoever may read. */
  offered?: () => boolean;
}

const GROUPS: Record<string, Entry[]> = {
  Watch: [
    { label: "Overview", roots: ["overview"], Component: Overview },
    { label: "Alarms", roots: ["alarms"], Component: Alarms },
    { label: "Cluster", roots: ["cluster"], Component: Cluster },
    { label: "Usage", roots: ["usage"], Component: fetched("Usage") },
    { label: "Log", roots: ["log"], Component: Log },
    { label: "Audit", roots: ["audit"], Component: Audit },
  ],
  Fleet: [
    { label: "Connect", roots: ["connect"], Component: fetched("Connect") },
    { label: "Clients", roots: ["clients", "refusals", "denials", "bans"], Component: Clients },
    { label: "Devices", roots: ["devices", "products"], Component: fetched("Devices") },
    { label: "Certificates", roots: ["certificates"], Component: fetched("Certificates") },
    { label: "Jobs", roots: ["jobs"], Component: fetched("Jobs") },
  ],
  Messages: [
    { label: "Topics", roots: ["retained", "subscribers"], Component: Topics },
    { label: "Queues", roots: ["queues", "app-topics"], Component: Queues, offered: () => true },
    {
      label: "Streams",
      roots: ["streams", "groups", "backfills"],
      Component: fetched("Streams"),
      offered: () => may("read") || may("streams"),
    },
    { label: "Rules", roots: ["rules"], Component: fetched("Rules") },
    { label: "Sinks", roots: ["sinks"], Component: fetched("Sinks") },
    { label: "Trace", roots: ["trace"], Component: Trace },
    {
      label: "Publish & subscribe",
      roots: ["messages"],
      Component: Messages,
      offered: () => may("publish") || may("subscribe"),
    },
  ],
};

/** The groups of the menu, with what this person may use. */
export const offeredGroups = () =>
  Object.entries(GROUPS)
    .map(([title, entries]) => ({ title, entries: entries.filter((entry) => entry.offered?.() ?? may("read")) }))
    .filter(({ entries }) => entries.length);
