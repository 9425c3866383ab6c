// A message's payload: its beginning in a table, and all of it as JSON, text, bytes or decoded fields in a dialog.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { useRead } from "../hub/hooks";
import { messageOf, requestText } from "../hub/request";
import { may } from "../hub/session";
import { bytes, hexDump, indented, visible, visibleLines } from "../text/format";
import { Action } from "./dialog";
import type { Field } from "./form";
import { Notice } from "./layout";

const SHOWN_MAX = 65536;

/** `payload` is absent for those who may not see it. */
export interface Carried {
  payload?: string;
  encoding?: string;
  payload_cut?: boolean;
  truncated?: boolean;
  /** These suggest a decoder. */
  topic?: string;
  clientid?: string;
  publisher?: string;
}

export interface Decoder {
  product: string;
  decoder: string;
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

/** The product that the message names: in the first part of its client id, or in a level of its topic. */
function productOf({ topic = "", clientid, publisher }: Carried, decoders: Decoder[]): string | undefined {
  const client = clientid ?? publisher ?? "";
  return [client.split("/")[0], ...topic.split("/"), client.split(/[^a-z\d]/i)[0]].find((name) =>
    decoders.some(({ product }) => product === name),
  );
}

/** The payload as rules see it. `raw` is shown if the decoder refuses it. */
function Decoded({ of, decoders, raw }: { of: Carried; decoders: Decoder[]; raw: string }) {
  const { payload, encoding } = of;
  const [product, choose] = useState(productOf(of, decoders) ?? decoders[0]?.product);
  const [answer, setAnswer] = useState<{ fields?: string; problem?: string }>({});
  useLayoutEffect(() => {
    let wanted = true;
    setAnswer({});
    requestText("POST", "/v1/rules/decode", { product, payload, encoding }).then(
      (text) => wanted && setAnswer({ fields: text.slice(text.indexOf(":") + 1, text.lastIndexOf("}")) }),
      (problem) => wanted && setAnswer({ problem: messageOf(problem) }),
    );
    return () => {
      wanted = false;
    };
  }, [product, payload, encoding]);
  const { fields, problem } = answer;
  return (
    <>
      <label class="actions">
        Decoder of
        <select aria-label="Decoder of" value={product} onChange={(event) => choose(event.currentTarget.value)}>
          {decoders.map((one) => (
            <option value={one.product}>{visible(`${one.product} (${one.decoder})`, 36)}</option>
          ))}
        </select>
      </label>
      <Notice tone="warn">{problem && `Not decoded: ${problem}`}</Notice>
      {fields || problem ? (
        <Block text={fields ? (indented(fields) ?? fields).slice(0, SHOWN_MAX) : raw} />
      ) : (
        <p class="empty" aria-busy="true">
          Decoding…
        </p>
      )}
    </>
  );
}

/** Only for dialogs, because it asks the hub for its decoders. */
export function Payload({ of }: { of: Carried }) {
  const { payload = "", encoding, payload_cut, truncated } = of;
  const binary = encoding === "base64";
  const data = binary ? Uint8Array.from(atob(payload), (one) => one.charCodeAt(0)) : new TextEncoder().encode(payload);
  const head = data.subarray(0, SHOWN_MAX);
  const text = binary ? undefined : new TextDecoder().decode(head);
  const forms: Record<string, string | undefined> = { JSON: text && indented(text), Text: text, Hex: hexDump(head) };
  const names = Object.keys(forms).filter((name) => forms[name]);
  const cut = payload_cut || truncated || data.length > SHOWN_MAX;
  const rules = useRead<{ evaluated: { decoders?: Decoder[] } | null }>(
    !cut && !!payload && may("rules") && "/v1/rules",
  );
  const decoders = rules.data?.evaluated?.decoders ?? [];
  const [picked, pick] = useState("");
  // What a rule has made of a message has that message's topic, but is JSON already.
  const structured = forms.JSON && /^[[{]/.test(forms.JSON);
  const chosen = picked || (!structured && productOf(of, decoders) ? "Fields" : (names[0] ?? ""));
  return (
    <>
      <div class="actions">
        {[...names, ...(decoders.length ? ["Fields"] : [])].map((name) => (
          <button aria-pressed={name === chosen} onClick={() => pick(name)}>
            {name}
          </button>
        ))}
        <span class="muted">
          {cut && "Only the first "}
          {bytes(head.length)}
        </span>
      </div>
      {chosen === "Fields" ? (
        <Decoded of={of} decoders={decoders} raw={text ?? forms.Hex ?? ""} />
      ) : (
        <Block text={forms[chosen] ?? ""} />
      )}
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
