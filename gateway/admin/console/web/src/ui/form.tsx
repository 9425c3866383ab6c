// Forms, described as lists of fields.
import type { ComponentChildren } from "preact";
import { useContext, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { UnknownOutcome, messageOf, refresh } from "../hub/request";
import { go, here, submitting, useRoute } from "../route";
import { KeptEdits } from "./edits";
import { withLabels } from "./labels";
import { Notice } from "./layout";
import { Message } from "./text";

export interface Field {
  name: string;
  label: string;
  type?: "number" | "password" | "checkbox" | "lines";
  /** Makes it a choice: values and their labels. */
  options?: [string, string][];
  value?: string;
  example?: string;
  hint?: string;
  required?: boolean;
  disabled?: boolean;
  /** Drops the blanks that pasting brings before and behind a name or a topic. */
  trim?: boolean;
  /** What the hub's errors call it, if not by its name. */
  apiKey?: string;
}

/** By the fields' names. What is empty is undefined, and a checked box is "true". */
export type Values = Record<string, string | undefined>;

export const listOf = (text = "") =>
  text
    .split(",")
    .map((item) => item.trim())
    .filter(Boolean);

export const numberOf = (text?: string) => (text ? Number(text) : undefined);

export function jsonOf(label: string, text?: string): object | undefined {
  try {
    return text ? JSON.parse(text) : undefined;
  } catch (cause) {
    throw new Error(`${label} is not JSON: ${messageOf(cause)}`, { cause });
  }
}

/** `onInput` gets what the form would: the text, or "true" for a checked box. */
export function Input(props: Field & { onInput?(text: string): void }) {
  const { name, label, type, options, value = "", example, hint, required, disabled } = props;
  const id = useId();
  const box = useRef<HTMLDivElement>(null);
  const edits = useContext(KeptEdits);
  const [first] = useState(value);
  function put(text: string) {
    const control = box.current?.querySelector<HTMLInputElement>("input, select, textarea");
    if (control && type === "checkbox") control.checked = text === "true";
    else if (control) control.value = text || (options?.[0]?.[0] ?? "");
  }
  // Only a new `value` replaces what was typed; the updates of the stream do not.
  useLayoutEffect(() => put(value), [value]);
  useLayoutEffect(() => {
    const text = name && !disabled ? edits?.restore(name, first) : undefined;
    if (text === undefined || options?.every(([key]) => key !== text)) return;
    put(text);
    props.onInput?.(text);
  }, []);
  function onInput(event: Event) {
    const control = event.target as HTMLInputElement;
    const text = type === "checkbox" && !control.checked ? "" : control.value;
    if (name) edits?.note(name, first, text, type === "password");
    props.onInput?.(text);
  }
  const any = { id, name, required, disabled, onInput, "aria-describedby": hint && `${id}-hint` };
  const typed = {
    ...any,
    placeholder: example,
    spellcheck: false,
    autocomplete: "off",
    autocapitalize: "off",
  } as const;
  const controls = {
    text: <input {...typed} />,
    number: <input {...typed} type="number" min={0} />,
    password: <input {...typed} type="password" autocomplete="new-password" />,
    checkbox: <input {...any} type="checkbox" value="true" />,
    lines: <textarea {...typed} rows={Math.min(18, value.split("\n").length + (props.onInput ? 1 : 2))} />,
  };
  return (
    <div class={`field ${options ? "choice" : (type ?? "")}`} ref={box}>
      <label for={id} data-key={props.apiKey ?? name}>
        {label}
      </label>
      {options ? (
        <select {...any}>
          {options.map(([key, text]) => (
            <option key={key} value={key}>
              {text}
            </option>
          ))}
        </select>
      ) : (
        controls[type ?? "text"]
      )}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

interface Props {
  /** What stands before the fields. Its named controls are among the values too. */
  parts?: ComponentChildren;
  fields?: Field[];
  submit: string;
  danger?: boolean;
  inline?: boolean;
  /** Further buttons that submit. The values then have the label of the one that was pressed as `button`. */
  others?: string[];
  /** What it throws is shown in the form, which keeps its values. */
  run(values: Values): unknown;
  /** Further buttons. */
  children?: ComponentChildren;
}

function valuesOf(form: HTMLFormElement, fields: Field[]): Values {
  const data = new FormData(form);
  const valueOf = (name: string) => {
    const text = (data.get(name) ?? "") as string;
    const field = fields.find((one) => one.name === name);
    return (field?.trim && text !== field.value ? text.trim() : text) || undefined;
  };
  return Object.fromEntries([...fields.map(({ name }) => name), ...data.keys()].map((name) => [name, valueOf(name)]));
}

export function Form({ parts, fields = [], submit, others, danger, inline, run, children }: Props) {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<{ text: string; unknown: boolean }>();
  const unanswered = useRef(false);
  async function onSubmit(event: SubmitEvent) {
    event.preventDefault();
    if (busy) return;
    const form = event.target as HTMLFormElement;
    const values = valuesOf(form, fields);
    setBusy(true);
    setProblem(undefined);
    try {
      await submitting(() => run(others ? { ...values, button: event.submitter?.textContent ?? submit } : values));
      unanswered.current = false;
    } catch (thrown) {
      const unknown = thrown instanceof UnknownOutcome;
      const text = withLabels(messageOf(thrown), form);
      const doubt = unanswered.current && !unknown ? " (Your try without an answer may have been carried out.)" : "";
      unanswered.current ||= unknown;
      setProblem({ text: text + doubt, unknown });
    }
    setBusy(false);
  }
  return (
    <form class={inline ? "inline" : ""} onSubmit={onSubmit} onInput={() => problem?.unknown || setProblem(undefined)}>
      {parts}
      {fields.map((field) => (
        <Input key={field.name} {...field} />
      ))}
      <Notice tone={problem?.unknown ? "warn" : "bad"}>{problem && <Message of={problem.text} />}</Notice>
      <div class="actions end">
        {children}
        {others?.map((label) => (
          <button aria-disabled={busy}>{label}</button>
        ))}
        <button class={danger ? "primary danger" : inline ? "" : "primary"} aria-disabled={busy}>
          {submit}
        </button>
      </div>
    </form>
  );
}

/** A form whose values are the parameters of the view's link. A box or a choice applies at once. */
export function Filters({ fields, submit = "Search" }: { fields: Field[]; submit?: string }) {
  const { query } = useRoute();
  // On a phone, many fields would push the list off the screen.
  const [unfolded, unfold] = useState(fields.length < 4);
  const folded = !unfolded && !fields.slice(1).some(({ name }) => query[name]);
  function onChange(event: Event) {
    const control = event.target as HTMLInputElement;
    if (control.type !== "text") control.form?.requestSubmit();
  }
  function run(values: Values) {
    const link = here({ ...values, after: "" });
    if (link === here({})) refresh();
    else go(link);
  }
  return (
    <div role="search" class={folded ? "folded" : ""} onChange={onChange}>
      <Form inline submit={submit} run={run} fields={fields.map((field) => ({ ...field, value: query[field.name] }))}>
        {folded && (
          <button type="button" class="unfold" onClick={() => unfold(true)}>
            More
          </button>
        )}
      </Form>
    </div>
  );
}
