import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { words } from "../../text/format";
import { type Field, type Question, Action, Card, Loaded, Name, Table, Time } from "../../ui";

interface Ban {
  kind: string;
  value: string;
  until_s?: number;
  reason?: string;
}

export const BAN_FIELDS: Field[] = [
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

const add = (): Question => ({
  title: "New ban",
  body: "Connections that match are closed, and new ones are refused.",
  submit: "Ban",
  danger: true,
  fields: [
    {
      name: "kind",
      label: "Kind",
      options: ["client_id", "device", "product", "address"].map((kind) => [kind, words(kind)]),
    },
    { name: "value", label: "Id, name or address", required: true },
    ...BAN_FIELDS,
  ],
  async run({ for_s, ...ban }) {
    await change("POST", "/v1/bans", { ...ban, until_s: for_s && Math.round(Date.now() / 1000) + Number(for_s) });
    return "The ban is in force.";
  },
});

const lift = ({ kind, value }: Ban): Question => ({
  title: "Lift this ban?",
  body: (
    <p>
      <Name of={value} /> may connect again.
    </p>
  ),
  run: () => change("DELETE", "/v1/bans", { kind, value }).then(() => "The ban is lifted."),
});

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
              ["Until", (ban) => (ban.until_s ? <Time ms={ban.until_s * 1000} /> : "it is lifted")],
              ["Reason", (ban) => ban.reason, "wide"],
              may("bans") && ["Actions", (ban) => <Action label="Lift" ask={() => lift(ban)} />, "buttons"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
