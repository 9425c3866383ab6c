// The issuers, the devices whose certificates end soon, and single revoked certificates (docs/devices/certificates.md).
import { useRead, useWatch } from "../../hub/hooks";
import { change, refresh } from "../../hub/request";
import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { number, time } from "../../text/format";
import type { Question } from "../../ui";
import { Action, Badge, Card, Loaded, Manual, Name, Notice, Sentence, Table, Text, Time, View } from "../../ui";
import { numberOf } from "../../ui";
import { useCounts } from "../devices/devices";
import { type Issuer, type Issuers, REASON, useIssuers } from "./model";
import { CertificateField, End, certificateIn } from "./parts";

type Revocation = Record<"fingerprint" | "subject" | "serial" | "reason", string> &
  Record<"ends_s" | "revoked_s", number>;

const ENDING = { expires_within: "30d" };
const TONES = { current: "good", ready: "plain", former: "warn", retired: "plain" } as const;

const use = ({ id }: Issuer): Question => ({
  title: `Use the issuer ${id}?`,
  body: "It signs all certificates from now on, so every node needs its key. Those of other issuers stay valid, and their devices are told to renew.",
  fields: [{ name: "move_days", label: "Days over which the devices move", type: "number", example: "30" }],
  async run({ move_days }) {
    const told = await change<{ current: string }>("POST", `/v1/issuers/${id}/use`, { move_days: numberOf(move_days) });
    return `The issuer ${told.current} is current.`;
  },
});

const retire = ({ id }: Issuer): Question => ({
  title: `Retire the issuer ${id}?`,
  body: "No certificate that it has signed is accepted any more.",
  fields: [{ name: "force", label: "Even if that locks devices out", type: "checkbox" }],
  async run({ force }) {
    await change("POST", `/v1/issuers/${id}/retire`, { force: !!force });
    return `The issuer ${id} is retired.`;
  },
});

function IssuerTable({ issuers, since_s = 0, move_days = 0 }: Issuers) {
  // A count reads the whole fleet, so it is not watched.
  const counted = useRead<Issuers>("/v1/issuers?count=true");
  function devicesOf({ id }: Issuer) {
    const devices = counted.data?.issuers.find((one) => one.id === id)?.devices;
    return devices !== undefined && <a href={withQuery("#/devices", { issuer: id })}>{number(devices)}</a>;
  }
  const movedByMs = (since_s + move_days * 86400) * 1000;
  return (
    <>
      <Notice>
        {issuers.some(({ state }) => state === "former") &&
          `The devices of former issuers are due to renew by ${time(movedByMs)}.`}
      </Notice>
      <Table
        rows={issuers}
        id={({ id }) => id}
        empty=""
        columns={[
          [
            "Issuer",
            ({ id, subject }) => (
              <>
                <Name of={id} />
                <small>
                  <Text of={subject} />
                </small>
              </>
            ),
            "wide",
          ],
          ["State", ({ state }) => <Badge tone={TONES[state]}>{state}</Badge>],
          ["Ends", ({ ends_s }) => <End seconds={ends_s} />],
          ["Devices", devicesOf, "number"],
          [
            "Revocation list",
            ({ id, signs_here }) =>
              signs_here ? (
                <a href={`./v1/issuers/${id}/crl`} download={`${id}.crl`}>
                  Download
                </a>
              ) : (
                <span class="muted">This node lacks the key.</span>
              ),
          ],
          may("products") && [
            "Actions",
            (one) =>
              one.state !== "current" && (
                <>
                  <Action label="Use" ask={() => use(one)} />
                  {one.state !== "retired" && <Action label="Retire" look="danger" ask={() => retire(one)} />}
                </>
              ),
            "buttons",
          ],
        ]}
      />
      <Loaded from={counted}>
        {() => (
          <div class="actions">
            <small>The numbers of devices are not kept up to date.</small>
            <button onClick={refresh}>Count again</button>
          </div>
        )}
      </Loaded>
    </>
  );
}

const NO_ISSUER = (
  <p>
    <Sentence of="The hub has no issuer, so devices cannot enrol. Make one with `causeway cert init-issuer` or bring your own, copy it to every node, and name its folder as issuer_dir in the configuration." />{" "}
    <Manual page="devices/certificates.md">See how devices get certificates.</Manual>
  </p>
);

const revoke = (): Question => ({
  title: "Revoke a certificate",
  submit: "Revoke",
  wide: true,
  body: "All nodes refuse it from now on. If you give the PEM of one that the hub has issued, it is revoked at its device, which cannot be undone.",
  parts: <CertificateField name="certificate" label="Certificate" />,
  fields: [REASON],
  async run({ certificate, reason }) {
    const told = await change<{ device?: string }>("POST", "/v1/revocations", {
      ...certificateIn(certificate),
      reason,
    });
    return told.device ? `It is revoked, and listed on the page of ${told.device}.` : "The certificate is revoked.";
  },
});

const remove = ({ fingerprint }: Revocation): Question => ({
  title: "Remove this revocation?",
  body: (
    <p>
      <Name of={fingerprint} /> is accepted again, unless its CA has revoked it too.
    </p>
  ),
  run: () => change("DELETE", `/v1/revocations/${fingerprint}`).then(() => "The revocation is removed."),
});

function Revocations() {
  return (
    <Card
      title="Revoked certificates"
      actions={may("products") && <Action label="Revoke" look="danger" ask={revoke} />}
    >
      <Loaded from={useWatch<{ revocations: Revocation[] }>("/v1/revocations")}>
        {({ revocations }) => (
          <Table
            rows={revocations}
            id={(one) => one.fingerprint}
            empty="No certificate of another CA is revoked here. Those that the hub has issued are on their devices' pages."
            columns={[
              ["Fingerprint", (one) => <Name of={one.fingerprint} />, "wide"],
              ["Subject", (one) => one.subject, "wide"],
              ["Ends", (one) => <End seconds={one.ends_s} />],
              ["Revoked", (one) => <Time ms={one.revoked_s * 1000} />],
              ["Reason", (one) => REASON.options.find(([word]) => word === one.reason)?.[1] ?? one.reason],
              may("products") && ["Actions", (one) => <Action label="Remove" ask={() => remove(one)} />, "buttons"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function Certificates() {
  return (
    <View title="Certificates">
      <Card title="Issuers">
        <Loaded from={useIssuers()}>{(all) => (all.issuers.length ? <IssuerTable {...all} /> : NO_ISSUER)}</Loaded>
      </Card>
      <Card
        title="Devices whose certificate ends within 30 days"
        actions={<a href={withQuery("#/devices", ENDING)}>List them</a>}
      >
        {useCounts(ENDING).line}
      </Card>
      <Revocations />
    </View>
  );
}
