// The certificates of one device, and its right to enrol (docs/devices/certificates.md).
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { count, time } from "../../text/format";
import { type Question, Action, Badge, Block, Card, Facts, Name, Notice, Table, Time, numberOf } from "../../ui";
import { REASON } from "../certificates/model";
import { End } from "../certificates/parts";
import { reveal } from "./credentials";
import type { Product } from "./model";

const TONES = { pending: "warn", current: "good", replaced: "plain", revoked: "bad" } as const;

export interface Issued {
  key: string;
  deleted: boolean;
  barred: boolean;
  enrolment_secret: "none" | "armed" | "used" | "expired";
  certificates: { serial: string; issuer: string; ends_s: number; renew_at_s?: number; state: keyof typeof TONES }[];
}

const revoke = (path: string, key: string, serial?: string): Question => ({
  title: serial ? `Revoke the certificate ${serial}?` : `Revoke all certificates of ${key}?`,
  body:
    (serial ? "" : "These are those that the hub has issued, and the one of another CA that it last showed. ") +
    "A device whose last certificate is revoked is barred from enrolling. What the hub has issued stays revoked for good.",
  fields: [REASON],
  async run({ reason }) {
    const told = await change<{ revoked: string[]; other?: string; barred: boolean }>("POST", `${path}/revoke`, {
      serial,
      reason,
    });
    const all = told.revoked.length + Number(!!told.other);
    const done = all
      ? `${count(all, "certificate")} ${all === 1 ? "is" : "are"} revoked.`
      : "There was no certificate to revoke.";
    return told.barred ? `${done} The device is barred.` : done;
  },
});

const newSecret = (path: string, key: string): Question => ({
  title: `Make a one-time secret for ${key}?`,
  body: "The device can enrol one key with it. It replaces an earlier secret, and works even if the device is barred.",
  fields: [{ name: "days", label: "Valid for days", type: "number", example: "30" }],
  async run({ days }) {
    const { secret, until_s } = await change<{ secret: string; until_s: number }>("POST", `${path}/enrolment-secret`, {
      days: numberOf(days),
    });
    return {
      title: "The one-time secret",
      body: (
        <>
          {reveal({ secret }, key).body}
          <p>It is valid until {time(until_s * 1000)}. The user name for EST, and that for MQTT, are:</p>
          <Block text={`${key}\n$enrol/${key}`} />
        </>
      ),
    };
  },
});

const allow = (path: string, key: string): Question => ({
  title: `Allow ${key} again?`,
  body: "It may enrol or register again, as far as its product lets it. Revoked certificates stay revoked.",
  async run() {
    const { was_barred } = await change<{ was_barred: boolean }>("POST", `${path}/allow`, {});
    return was_barred ? "The bar is lifted." : "The device was not barred any more.";
  },
});

export function BarNotice({ path, issued: { key, deleted, barred } }: { path: string; issued: Issued }) {
  if (!barred) return <Notice>{deleted && "This device is deleted."}</Notice>;
  return (
    <Notice tone="bad">
      <div class="actions">
        {deleted
          ? "This device is deleted, and barred from coming back."
          : "This device is barred from enrolling, except with a new one-time secret."}
        {may("devices") && <Action label="Allow" ask={() => allow(path, key)} />}
      </div>
    </Notice>
  );
}

/** `endsS` is the end of the certificate that the device uses, whoever has issued that. */
export function IssuedCard(props: { path: string; issued: Issued; product?: Product; endsS?: number }) {
  const { path, issued, product, endsS } = props;
  const { key, deleted, certificates, enrolment_secret } = issued;
  if (!certificates.length && (deleted || !product?.auth?.includes("x509"))) return null;
  const mayChange = may("devices") && !deleted;
  const isOfOtherCa = !!endsS && certificates.every(({ ends_s }) => ends_s !== endsS);
  const hasLive = isOfOtherCa || certificates.some(({ state }) => state !== "revoked");
  return (
    <Card
      title="Certificates"
      actions={
        mayChange && (
          <>
            {product?.enrolment?.enabled && <Action label="New one-time secret" ask={() => newSecret(path, key)} />}
            {hasLive && <Action label="Revoke all" look="danger" ask={() => revoke(path, key)} />}
          </>
        )
      }
    >
      <Facts
        of={{
          "One-time secret": enrolment_secret !== "none" && enrolment_secret,
          "Another CA's certificate ends": isOfOtherCa && <End seconds={endsS} />,
        }}
      />
      <Table
        rows={[...certificates].reverse()}
        id={({ serial }) => serial}
        empty="The hub has issued none to this device."
        columns={[
          ["Serial", ({ serial }) => <Name of={serial} />, "wide"],
          ["State", ({ state }) => <Badge tone={TONES[state]}>{state}</Badge>],
          ["Ends", ({ ends_s }) => <End seconds={ends_s} />],
          ["Renewal is due", ({ renew_at_s = 0 }) => <Time ms={renew_at_s * 1000} />],
          ["Issuer", ({ issuer }) => <Name of={issuer} to="#/certificates" />, "wide"],
          mayChange && [
            "Actions",
            ({ serial, state }) =>
              state !== "revoked" && <Action label="Revoke" look="danger" ask={() => revoke(path, key, serial)} />,
            "buttons",
          ],
        ]}
      />
    </Card>
  );
}
