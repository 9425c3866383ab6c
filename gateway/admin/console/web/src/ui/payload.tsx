// A message's payload: its beginning in a table, and all of it as JSON, text or bytes in a dialog.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { bytes, hexDump, indented, visible, visibleLines } from "../text/format";
import { Action } from "./dialog";
import type { Field } from "./form";

const SHOWN_MAX = 65536;

/** `payload` is absent for those who may not see it. */
export interface Carried {
  payload?: string;
  encoding?: string;
  payload_cut?: boolean;
  truncated?: boolean;
}

export const PAYLOAD_FIELDS: Field[] = [
  { name: "payload", label: "Payload", type: "lines" },
  {
    name: "encoding",
    label: "Written as",
    options: [
      ["utf8", "Text"],
      ["base64", "Base64"],
    ],
  },
];

export function Block({ text }: { text: string }) {
  return <pre tabIndex={0}>{visibleLines(text)}</pre>;
}

export function Payload({ of: { payload = "", encoding, payload_cut, truncated } }: { of: Carried }) {
  const binary = encoding === "base64";
  const data = binary ? Uint8Array.from(atob(payload), (one) => one.charCodeAt(0)) : new TextEncoder().encode(payload);
  const head = data.subarray(0, SHOWN_MAX);
  const text = binary ? undefined : new TextDecoder().decode(head);
  const forms = Object.entries({ JSON: text && indented(text), Text: text, Hex: hexDump(head) }).filter(
    ([, form]) => form,
  );
  const [chosen, choose] = useState(0);
  const cut = payload_cut || truncated || data.length > SHOWN_MAX;
  return (
    <>
      <div class="actions">
        {forms.map(([name], at) => (
          <button aria-pressed={at === chosen} onClick={() => choose(at)}>
            {name}
          </button>
        ))}
        <span class="muted">
          {cut && "Only the first "}
          {bytes(head.length)}
        </span>
      </div>
      <Block text={forms[chosen]?.[1] ?? ""} />
    </>
  );
}

/** `details` replaces the payload as the body of the dialog. */
export function Preview({
  of,
  details,
}: {
  of: Carried;
  details?: () => ComponentChildren | Promise<ComponentChildren>;
}) {
  if (of.payload === undefined) return <span class="muted">not shown</span>;
  const label =
    of.encoding === "base64"
      ? "(bytes)"
      : visible(of.payload.slice(0, 400).replace(/\s+/g, " ").trim(), 80) || "(empty)";
  return (
    <Action
      label={label}
      look="link"
      ask={async () => ({ title: "Message", wide: true, body: (await details?.()) ?? <Payload of={of} /> })}
    />
  );
}
