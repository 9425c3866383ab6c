// Who uses what, and the quotas of owners.
import { useWatch } from "../hub/hooks";
import { Conflict, change } from "../hub/request";
import { may } from "../hub/session";
import { encode, useRoute, withQuery } from "../route";
import { bytes, number, words } from "../text/format";
import { pretty } from "../text/json";
import { type Question, Action, Badge, Bound, Card, Document, Facts, Loaded, More, Name, Notice } from "../ui";
import { Table, Text, View, objectOf } from "../ui";

interface Budget {
  budget: string;
  used: number;
  limit?: number;
  fullest_percent?: number;
  fullest_set?: number;
}

interface Holding {
  budget: string;
  used: number;
  quota?: number;
  device_quota?: number;
  largest?: string;
  largest_used?: number;
}

interface Owner {
  owner: string;
  description?: string;
  gone?: boolean;
  holdings: Holding[];
  connections?: number;
  busiest_node?: string;
  busiest_node_connections?: number;
  quota?: { revision: number; connections?: number; publish_rate?: number; publish_bytes_rate?: number };
}

interface Answer {
  owners: Owner[];
  budgets: Budget[];
  more: boolean;
  splitting: boolean;
}

const OWNERS_SHOWN = 100;
const HOLDINGS_SHOWN = 3;
const USUAL = ["sessions", "retained_messages", "retained_bytes", "inbox_bytes", "queue_bytes", "stream_bytes"];
const PER_DEVICE = ["retained_messages", "retained_bytes", "inbox_bytes"];

const amount = (budget: string, value?: number) =>
  value === undefined ? "" : budget.endsWith("_bytes") ? bytes(value) : number(value);

function Meter({ what, share }: { what: string; share: number }) {
  return (
    <div class="usage">
      {Math.floor(100 * share + 1e-9)} %<meter aria-label={what} value={share} high={0.8} optimum={0} />
    </div>
  );
}

/** How near a holding is to its quota, or its largest device to that of each. */
const nearness = ({ used, quota, largest_used = 0, device_quota }: Holding) =>
  Math.max(used / Math.max(quota ?? Infinity, 1), largest_used / Math.max(device_quota ?? Infinity, 1));

function QuotaFields({ budgets }: { budgets: Budget[] }) {
  const field = (at: string[], label: string) => <Bound at={at} label={label} kind="number" example="no quota" />;
  const others = budgets.map(({ budget }) => budget).filter((budget) => !USUAL.includes(budget));
  return (
    <>
      {USUAL.map((budget) => field([budget], words(budget)))}
      <More label="For each device" keys={["per_device"]}>
        {PER_DEVICE.map((budget) => field(["per_device", budget], `A device's ${words(budget).toLowerCase()}`))}
      </More>
      <More label="At each node" keys={["connections", "publish_rate", "publish_bytes_rate"]}>
        {field(["connections"], "Connections")}
        {field(["publish_rate"], "Messages a second")}
        {field(["publish_bytes_rate"], "Bytes a second")}
      </More>
      <More label="Other budgets" keys={others}>
        {others.map((budget) => field([budget], words(budget)))}
      </More>
    </>
  );
}

/** The hub keeps the limits that a request leaves out, so those that the form has removed are sent as null. */
function liftingRemoved(before: object, wanted: object): object {
  const body: Record<string, unknown> = { ...wanted };
  for (const [key, held] of Object.entries(before) as [string, unknown][]) {
    const now = body[key];
    if (held && now && typeof held === "object" && typeof now === "object") body[key] = liftingRemoved(held, now);
    else if (key !== "owner") body[key] ??= null;
  }
  return body;
}

function setQuota(budgets: Budget[], known?: Owner): Question {
  const { revision, ...quota } = known?.quota ?? { revision: 0 };
  return {
    title: known ? `Quota of ${known.owner}` : "New quota",
    body: <small>At a quota, new writes are refused. Nothing that is stored is deleted.</small>,
    submit: "Save",
    wide: true,
    parts: (
      <Document text={pretty(quota)}>
        {!known && <Bound at={["owner"]} label="Owner" example="thermo or token:0a1b2c3d4e5f" required />}
        <QuotaFields budgets={budgets} />
      </Document>
    ),
    async run({ document }) {
      const wanted = objectOf(document);
      const owner = known?.owner ?? (typeof wanted.owner === "string" && wanted.owner.trim());
      if (!owner) throw new Error('The JSON needs an "owner".');
      const body = { ...liftingRemoved(quota, wanted), ...(!known && { owner }) };
      const stored = await change<object>("PUT", `/v1/quotas/${encode(owner)}?revision=${revision}`, body).catch(
        (problem) => {
          const taken = revision === 0 && problem instanceof Conflict;
          throw taken ? new Error(`${owner} has a quota already. Change it in its row.`) : problem;
        },
      );
      return Object.keys(stored).length > 1 ? "The quota is saved." : `No limit is set, so ${owner} has no quota.`;
    },
  };
}

const lift = ({ owner, quota }: Owner): Question => ({
  title: "Lift this quota?",
  body: (
    <p>
      <Name of={owner} /> may again use whatever is free.
    </p>
  ),
  run: () =>
    change("DELETE", `/v1/quotas/${encode(owner)}?revision=${quota?.revision}`).then(() => "The quota is lifted."),
});

function QuotaButtons({ owner, budgets }: { owner: Owner; budgets: Budget[] }) {
  if (!owner.owner || owner.gone || !may("products")) return null;
  return (
    <>
      <Action label="Set quota" ask={() => setQuota(budgets, owner)} />
      {owner.quota && <Action label="Lift" ask={() => lift(owner)} />}
    </>
  );
}

function OwnerName({ owner, description, gone }: Owner) {
  const to = withQuery("#/usage", { owner: owner || "@" });
  return (
    <>
      {owner ? <Name of={owner} to={to} /> : <a href={to}>No owner</a>} {gone && <Badge>does not exist</Badge>}
      {description && <Text of={description} max={60} />}
    </>
  );
}

function Holdings({ owner }: { owner: Owner }) {
  return (
    <Table
      rows={owner.holdings}
      id={(one) => one.budget}
      empty="It holds nothing."
      columns={[
        ["Budget", (one) => words(one.budget), "wide"],
        ["Used", (one) => amount(one.budget, one.used), "number"],
        ["Quota", (one) => amount(one.budget, one.quota), "number"],
        ["Largest", (one) => one.largest && <Name of={one.largest} />],
        ["It holds", (one) => amount(one.budget, one.largest_used), "number"],
        ["Quota of a device", (one) => amount(one.budget, one.device_quota), "number"],
        [
          "Of the quota",
          (one) => (one.quota ?? one.device_quota) !== undefined && <Meter what="Quota" share={nearness(one)} />,
        ],
      ]}
    />
  );
}

function OneOwner({ owner, budgets }: { owner: Owner; budgets: Budget[] }) {
  const { connections, publish_rate, publish_bytes_rate } = owner.quota ?? {};
  return (
    <Card title={owner.description || "What it holds"} actions={<QuotaButtons owner={owner} budgets={budgets} />}>
      <Notice>{!owner.owner && "Anonymous clients, what rules have made, and data of an older release."}</Notice>
      <Holdings owner={owner} />
      <Facts
        of={{
          Connections: owner.connections,
          "Most at one node": owner.busiest_node && `${owner.busiest_node_connections} at ${owner.busiest_node}`,
          "Quota of connections to each node": connections,
          "Quota of messages a second at each node": publish_rate,
          "Quota of bytes a second at each node": publish_bytes_rate && bytes(publish_bytes_rate),
        }}
      />
    </Card>
  );
}

function Most({ owner }: { owner: Owner }) {
  return (
    <>
      {owner.holdings.slice(0, HOLDINGS_SHOWN).map(({ budget, used, quota, largest, largest_used }) => (
        <div key={budget}>
          {words(budget)}: {amount(budget, used)}
          {quota !== undefined && ` of ${amount(budget, quota)}`}
          {largest && (
            <span class="muted">
              , {amount(budget, largest_used)} by <Name of={largest} />
            </span>
          )}
        </div>
      ))}
      {owner.connections !== undefined && <div>Connections: {number(owner.connections)}</div>}
    </>
  );
}

function Everybody({ owners, budgets, more }: Answer) {
  const used = budgets.filter((one) => one.used).sort((a, b) => (b.fullest_percent ?? 0) - (a.fullest_percent ?? 0));
  return (
    <>
      <Card title="Budgets">
        <Table
          rows={used}
          id={(one) => one.budget}
          empty="Nothing is stored yet."
          columns={[
            ["Budget", (one) => words(one.budget), "wide"],
            ["Used", (one) => amount(one.budget, one.used), "number"],
            ["Limit", (one) => amount(one.budget, one.limit), "number"],
            ["Fullest set", (one) => one.fullest_set, "number"],
            [
              "How full",
              ({ budget, fullest_percent: percent }) =>
                percent !== undefined && <Meter what={words(budget)} share={percent / 100} />,
            ],
          ]}
        />
      </Card>
      <Card
        title="Owners"
        actions={may("products") && <Action label="New quota" look="primary" ask={() => setQuota(budgets)} />}
      >
        <Table
          rows={owners}
          id={(one) => one.owner}
          empty="Products and tokens appear here when they store something or have a quota."
          columns={[
            ["Owner", (one) => <OwnerName {...one} />, "wide"],
            ["Uses most", (one) => <Most owner={one} />, "wide"],
            may("products") && ["Actions", (one) => <QuotaButtons owner={one} budgets={budgets} />, "buttons"],
          ]}
        />
        <Notice>{more && `These are the ${OWNERS_SHOWN} largest. The command line shows all.`}</Notice>
      </Card>
    </>
  );
}

export function Usage() {
  // A link drops an empty parameter, so "@" stands for what has no owner.
  const { owner } = useRoute().query;
  const none = owner === "@";
  const answer = useWatch<Answer>(
    `/v1/usage?${owner ? `owner=${none ? "" : encode(owner)}` : `limit=${OWNERS_SHOWN}`}`,
  );
  return (
    <View title={none ? "No owner" : owner || "Usage"} parent={owner ? ["Usage", "#/usage"] : undefined}>
      <Loaded from={answer}>
        {(usage) => (
          <>
            <Notice>{usage.splitting && "A set has just split, so some things are counted twice."}</Notice>
            {owner && usage.owners[0] ? (
              <OneOwner owner={usage.owners[0]} budgets={usage.budgets} />
            ) : (
              <Everybody {...usage} />
            )}
          </>
        )}
      </Loaded>
    </View>
  );
}
