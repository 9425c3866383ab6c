// The views, in the order of the menu.
import { type FunctionComponent, h } from "preact";
import { may, ownScope, session } from "../hub/session";
import { Alarms } from "../views/alarms";
import { Audit } from "../views/audit";
import { Clients } from "../views/clients/clients";
import { Log } from "../views/log";
import { Messages } from "../views/messages";
import { Cluster } from "../views/overview/cluster";
import { Overview } from "../views/overview/overview";
import { OwnOverview } from "../views/overview/own";
import { Queues } from "../views/queues/queues";
import { Topics } from "../views/topics";
import { Trace } from "../views/trace/trace";
import { fetched } from "./fetched";

export interface Entry {
  label: string;
  /** The first parts of the links that it shows. The menu leads to the first. */
  roots: string[];
  Component: FunctionComponent;
  /** By default, to whoever may read the whole hub. */
  offered?: () => boolean;
}

const toReaders = () => may("read");

function FirstView() {
  const scope = ownScope();
  return scope ? h(OwnOverview, { scope }) : h(Overview, {});
}

const GROUPS: Record<string, Entry[]> = {
  Watch: [
    { label: "Overview", roots: ["overview"], Component: FirstView, offered: toReaders },
    { label: "Alarms", roots: ["alarms"], Component: Alarms, offered: toReaders },
    { label: "Cluster", roots: ["cluster"], Component: Cluster },
    { label: "Usage", roots: ["usage"], Component: fetched("Usage") },
    { label: "Log", roots: ["log"], Component: Log },
    { label: "Audit", roots: ["audit"], Component: Audit, offered: toReaders },
  ],
  Fleet: [
    { label: "Connect", roots: ["connect"], Component: fetched("Connect") },
    { label: "Clients", roots: ["clients", "refusals", "denials", "bans"], Component: Clients, offered: toReaders },
    { label: "Devices", roots: ["devices", "products"], Component: fetched("Devices"), offered: toReaders },
    { label: "Certificates", roots: ["certificates"], Component: fetched("Certificates") },
    { label: "Jobs", roots: ["jobs"], Component: fetched("Jobs"), offered: toReaders },
    { label: "Files", roots: ["files"], Component: fetched("Files"), offered: toReaders },
  ],
  Messages: [
    {
      label: "Topics",
      roots: ["retained", "subscribers"],
      Component: Topics,
      offered: () => may("platform") || (may("read") && may("subscribe")),
    },
    {
      label: "Queues",
      roots: ["queues", "app-topics"],
      Component: Queues,
      offered: () => !ownScope() || !!session.value?.queues.length,
    },
    {
      label: "Streams",
      roots: ["streams", "groups", "backfills"],
      Component: fetched("Streams"),
      offered: () => may("platform") || may("streams"),
    },
    { label: "Rules", roots: ["rules"], Component: fetched("Rules") },
    { label: "Sinks", roots: ["sinks"], Component: fetched("Sinks") },
    { label: "Trace", roots: ["trace"], Component: Trace, offered: toReaders },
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
    .map(([title, entries]) => ({ title, entries: entries.filter((entry) => entry.offered?.() ?? may("platform")) }))
    .filter(({ entries }) => entries.length);
