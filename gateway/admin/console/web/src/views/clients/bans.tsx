import { useWatch } from "../../hub/hooks";
import { type Refusal, change, request } from "../../hub/request";
import { may } from "../../hub/session";
import { time, visible, words } from "../../text/format";
import {
  type Field,
  type Question,
  type Values,
  Action,
  Card,
  Loaded,
  Name,
  Notice,
  Table,
  Text,
  Time,
  numberOf,
} from "../../ui";
import { namesOf, pathOf } from "../devices/model";

export interface Ban {
  kind: string;
  value: string;
  until_s?: number;
  reason?: string;
}

const BAN_FIELDS: Field[] = [
  {
    name: "for_s",
    label: "For",
    options: [
      ["3600", "An hour"],
      ["86400", "A day"],
      ["604800", "A week"],
      ["", "Until it is lifted"],
    ],
  },
  { name: "reason", label: "Reason" },
];

const hasEnded = ({ until_s }: Ban) => !!until_s && until_s * 1000 <= Date.now();

const termOf = ({ until_s }: Ban) => (until_s ? `until ${time(until_s * 1000)}` : "without an end");

export const useBans = () => useWatch<{ bans: Ban[] }>(may("platform") && "/v1/bans").data?.bans ?? [];

/** Those in force that name the product or the device. */
export const bansOf = (bans: Ban[], product: string, device: string) =>
  bans.filter((one) => !hasEnded(one) && one.value === { product, device }[one.kind]);

/** A second ban would replace the first, and might shorten it. */
async function store(kind: string, value: string, { for_s, reason }: Values) {
  const { bans } = await request<{ bans: Ban[] }>("GET", "/v1/bans");
  const held = bans.find((one) => one.kind === kind && one.value === value && !hasEnded(one));
  if (held) throw new Error(`It is banned already, ${termOf(held)}. To change that, lift the ban first.`);
  const made = await change<Ban>("POST", "/v1/bans?exact=true", { kind, value, for_s: numberOf(for_s), reason });
  return `The ${kind.replace("_", " ")} ${made.value} is banned ${termOf(made)}.`;
}

/** `names` has what the client is known by, for each kind of ban. The first is preselected. */
export function ban(names: Record<string, string | undefined>): Question {
  const options = Object.entries(names).flatMap(([kind, value]): [string, string][] =>
    value ? [[kind, `${words(kind)} ${visible(value, 60)}`]] : [],
  );
  if (!options.length)
    return { title: "Nothing to ban", body: "This client sends no id, and no node remembers its address." };
  return {
    title: "Ban this client?",
    body: "Connections that match are closed, and new ones are refused. A device stays out under any client id.",
    fields: [{ name: "kind", label: "Shut out", options }, ...BAN_FIELDS],
    run: ({ kind = "", ...terms }) => store(kind, names[kind] ?? "", terms),
  };
}

/** A name with a typing error would be banned without effect. */
async function isUnknown(kind: string, value: string) {
  const path = { device: `devices/${pathOf(namesOf(value))}`, product: `products/${pathOf([value])}` }[kind];
  return (
    !!path &&
    request("GET", `/v1/${path}`).then(
      () => false,
      (problem: Refusal) => problem.status === 404,
    )
  );
}

const add = (): Question => ({
  title: "New ban",
  body: "Connections that match are closed, and new ones are refused.",
  submit: "Ban",
  danger: true,
  fields: [
    {
      name: "kind",
      label: "Kind",
      options: ["device", "client_id", "product", "address"].map((kind) => [kind, words(kind)]),
      hint: "A device that is banned only by a client id can return with another.",
    },
    { name: "value", label: "Id, name or address", required: true },
    ...BAN_FIELDS,
  ],
  async run({ kind = "", value = "", ...terms }) {
    const name = value.replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, "");
    const said = await store(kind, name, terms);
    return (await isUnknown(kind, name)) ? `${said} No such ${kind} is registered, so check the name.` : said;
  },
});

const lift = ({ kind, value }: Ban): Question => ({
  title: "Lift this ban?",
  body: (
    <p>
      <Name of={value} /> may connect again, unless something else keeps it out.
    </p>
  ),
  run: () => change("DELETE", "/v1/bans", { kind, value }).then(() => "The ban is lifted."),
});

export function BanNotice({ ban }: { ban: Ban }) {
  return (
    <Notice tone="bad">
      <div class="actions">
        <Text of={`The ${ban.kind} is banned ${termOf(ban)}.${ban.reason ? ` Reason: ${ban.reason}` : ""}`} />
        {may("bans") && <Action label="Lift" ask={() => lift(ban)} />}
      </div>
    </Notice>
  );
}

export function Bans() {
  return (
    <Card title="Bans" actions={may("bans") && <Action label="New ban" ask={add} />}>
      <Loaded from={useWatch<{ bans: Ban[] }>("/v1/bans")}>
        {({ bans }) => (
          <Table
            rows={bans}
            id={(ban) => ban.kind + ban.value}
            empty="Nobody is banned. A ban shuts out a client id, a device, a product or an address."
            columns={[
              ["Banned", (ban) => <Name of={ban.value} />, "wide"],
              ["Kind", (ban) => words(ban.kind)],
              [
                "Ends",
                (ban) => (hasEnded(ban) ? "has ended" : ban.until_s ? <Time ms={ban.until_s * 1000} /> : "never"),
              ],
              ["Reason", (ban) => ban.reason, "wide"],
              may("bans") && [
                "Actions",
                (ban) => !hasEnded(ban) && <Action label="Lift" ask={() => lift(ban)} />,
                "buttons",
              ],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
