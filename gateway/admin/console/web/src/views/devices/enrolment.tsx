// The part of a product's form that says how its devices get certificates (docs/devices/certificates.md).
import { useState } from "preact/hooks";
import { messageOf } from "../../hub/request";
import { time } from "../../text/format";
import { type Path, isObject } from "../../text/json";
import { Bound, Input, More, Notice, Repeat, useDocument } from "../../ui";
import { hasPassed } from "../certificates/model";
import { CertificateField, fingerprintOf } from "../certificates/parts";

/** An `until` that has passed by every clock. */
const WITHDRAWN = 1;

/** While its text names no certificate, the document has an empty fingerprint, which the hub refuses. */
function Fingerprint({ at, label }: { at: Path; label: string }) {
  const { get, set } = useDocument();
  const [problem, setProblem] = useState("");
  async function onInput(text: string) {
    setProblem("");
    const fingerprint = await fingerprintOf(text).catch((thrown) => setProblem(messageOf(thrown)));
    set(at, fingerprint ?? "");
    return fingerprint ?? text;
  }
  const apiKey = at.slice(0, 2).join(".");
  return (
    <>
      <CertificateField name="" label={label} apiKey={apiKey} value={String(get(at) ?? "")} onInput={onInput} />
      <Notice tone="warn">{problem}</Notice>
    </>
  );
}

/** A claim is its fingerprint, or an object that has this as `value`. */
function Claim({ at }: { at: Path }) {
  const { get, set } = useDocument();
  const value = isObject(get(at)) ? [...at, "value"] : at;
  const [until] = useState(Number(get([...at, "until"]) ?? 0));
  const planned = hasPassed(until) ? 0 : until;
  return (
    <>
      <Fingerprint at={value} label="Claim certificate" />
      <Input
        name=""
        type="checkbox"
        label={planned ? `Withdrawn now, and not only at ${time(planned * 1000)}` : "Withdrawn"}
        value={String(hasPassed(until))}
        onInput={(on) => set(at, { value: get(value), until: on ? WITHDRAWN : planned })}
      />
    </>
  );
}

export function EnrolmentFields() {
  const at = (key: string) => ["enrolment", key];
  return (
    <More label="Certificates and enrolment" keys={["register_on_connect", "enrolment"]}>
      <small>All of this needs the login Certificate.</small>
      <Bound at={["register_on_connect"]} kind="flag" label="Register a device that shows a good certificate" />
      <Bound at={at("enabled")} kind="flag" label="Its devices may enrol" />
      <Bound at={at("create")} kind="flag" label="Also those that were not imported" />
      <div class="fields">
        <Bound at={at("days")} kind="number" label="Days that a certificate is valid" example="365" />
        <Bound at={at("renew_after_end_days")} kind="number" label="Days to renew after its end" example="0" />
        <Bound at={at("claim_rate_max")} kind="number" label="Requests a second for a claim" example="10" />
      </div>
      <Repeat
        at={at("factory_cas")}
        label="Factory CAs"
        noun="factory CA"
        hint="A device may enrol with a certificate from one of these. The listener's client_ca must have them too."
        fresh=""
        unordered
      >
        {(item) => <Fingerprint at={item} label="Certificate of the CA" />}
      </Repeat>
      <Repeat
        at={at("claims")}
        label="Claims"
        noun="claim"
        hint="Many devices share a claim, which can only enrol. To end one, withdraw it: one of another CA that is removed counts as an ordinary certificate."
        fresh=""
        unordered
      >
        {(item) => <Claim at={item} />}
      </Repeat>
      <fieldset>
        <legend>Provisioning in the dialect AWS</legend>
        <div class="fields">
          <Bound at={at("template")} label="Template" example="any" />
          <Bound at={at("name_parameter")} label="The parameter with the name" example="SerialNumber" />
          <Bound at={at("name_prefix")} label="Prefix of the name" example="none" />
          <Bound at={at("device_configuration")} kind="pairs" label="Device configuration" example="key: value" />
        </div>
      </fieldset>
    </More>
  );
}
