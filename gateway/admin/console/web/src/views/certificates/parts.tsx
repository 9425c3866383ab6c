// Naming a certificate by its fingerprint, its PEM text or its file, and showing its end.
import { useState } from "preact/hooks";
import { type Field, Badge, Input, Time } from "../../ui";
import { hasPassed } from "./model";

const FILE_BYTES_MAX = 65536;
const PEM = /-----BEGIN CERTIFICATE-----([A-Za-z\d+/=\s]+)-----END CERTIFICATE-----/;
/** Two nested sequences, which a private key does not begin with. */
const DER = /^0(\x81.|\x82..)0/s;

/** Takes only the first certificate of a text, so that a key behind it goes nowhere. Throws if the text names none. */
export function certificateIn(text = ""): { certificate?: string; fingerprint?: string } {
  const certificate = PEM.exec(text)?.[0];
  if (certificate) return { certificate: `${certificate}\n` };
  const fingerprint = text.replace(/^.*=|[\s:]/g, "").toLowerCase();
  if (/^[\da-f]{64}$/.test(fingerprint)) return { fingerprint };
  throw new Error("This is neither a certificate nor a SHA-256 fingerprint of 64 hexadecimal digits.");
}

export async function fingerprintOf(text: string): Promise<string> {
  const { certificate = "", fingerprint } = certificateIn(text);
  if (fingerprint) return fingerprint;
  if (!isSecureContext)
    throw new Error(
      "A browser computes fingerprints only under HTTPS or on localhost. " +
        "Paste what openssl x509 -noout -fingerprint -sha256 -in FILE prints.",
    );
  const der = Uint8Array.from(atob(PEM.exec(certificate)?.[1] ?? ""), (one) => one.charCodeAt(0));
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", der));
  return [...digest].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

async function textOf(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.slice(0, FILE_BYTES_MAX).arrayBuffer());
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  if (!DER.test(text)) return PEM.exec(text)?.[0] ?? `${file.name} holds no certificate.`;
  return `-----BEGIN CERTIFICATE-----\n${btoa(text).replace(/.{1,64}/g, "$&\n")}-----END CERTIFICATE-----`;
}

/** `onInput` gets what is typed, or the certificate of the chosen file in PEM. It may return a text to show instead. */
export function CertificateField({ onInput, ...field }: Field & { onInput?(text: string): Promise<string> }) {
  const [value, setValue] = useState(field.value);
  const take = async (text: string) => setValue((await onInput?.(text)) ?? text);
  async function onChange({ currentTarget }: { currentTarget: HTMLInputElement }) {
    const file = currentTarget.files?.[0];
    if (file) await take(await textOf(file));
  }
  return (
    <>
      <Input {...field} type="lines" example="PEM, or a SHA-256 fingerprint" required value={value} onInput={take} />
      <div class="field file">
        <input type="file" aria-label={`${field.label} from a file`} onChange={onChange} />
      </div>
    </>
  );
}

export function End({ seconds }: { seconds?: number }) {
  if (!seconds) return <span class="muted">not known</span>;
  return (
    <>
      <Time ms={seconds * 1000} /> {hasPassed(seconds) && <Badge tone="bad">ended</Badge>}
    </>
  );
}
