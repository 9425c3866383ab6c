// What the API says of queues (docs/reference/queue-api.md), and who may do what with one.
import { may, ownScope, session } from "../../hub/session";
import { encode } from "../../route";
import { Name } from "../../ui";

/** A queue or a topic of apps. */
export interface Owned {
  name: string;
  revision: number;
  description: string;
  owner: string;
  rights: Record<string, string[]>;
  labels: Record<string, string>;
}

export interface Queue extends Owned {
  dead_letter: string;
  rewind_s: number;
  declared: string[];
  oldest_sent_at_ms: number;
  counts: Record<string, number> & { messages: number; bytes: number };
  [setting: string]: unknown;
}

export const pathOf = (name: string) => `/v1/queues/${encode(name)}`;

export const linkOf = (name: string) => `#/queues/${encode(name)}`;

export const ruleLink = (id: string) => (may("rules") ? `#/rules/rule/${encode(id)}` : "#/rules");

/** Also takes the source of a dead letter, which may be a sink or a rule. */
export function queueLink(name?: string) {
  if (!name) return name;
  const [kind, id] = name.split(/:(.*)/);
  return (
    <Name
      of={name}
      to={id === undefined ? linkOf(name) : may("platform") && (kind === "rule" ? ruleLink(id) : "#/sinks")}
    />
  );
}

export const isApp = () => session.value?.role === "app";

export const mayCreate = () => !ownScope() && (isApp() ? !!session.value?.queues.length : may("queues"));

export function mayOn({ name, owner, rights }: Owned, right: "send" | "receive" | "manage"): boolean {
  if (ownScope()) return right === "receive" && may("queues");
  if (!session.value || !isApp()) return may("queues");
  const { who, queues } = session.value;
  const named = queues.some((pattern) =>
    pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern,
  );
  const given = [...(rights[who] ?? []), ...(rights["*"] ?? [])];
  return owner === who || given.includes("manage") || given.includes(right) || (named && right !== "manage");
}
