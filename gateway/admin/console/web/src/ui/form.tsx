// Forms, described as lists of fields.
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { messageOf, refresh } from "../hub/request";
import { go, here, useRoute } from "../route";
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
  // Only a new `value` replaces what was typed; the updates of the stream do not.
  useLayoutEffect(() => {
    const control = box.current?.querySelector<HTMLInputElement>("input, select, textarea");
    if (control && type === "checkbox") control.checked = value === "true";
    else if (control) control.value = value || (options?.[0]?.[0] ?? "");
  }, [value]);
  function onInput(event: Event) {
    const control = event.target as HTMLInputElement;
    props.onInput?.(type === "checkbox" && !control.checked ? "" : control.value);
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
      <label for={id}>{label}</label>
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
  /** What it throws is shown in the form, which keeps its values. */
  run(values: Values): unknown;
  /** Further buttons. */
  children?: ComponentChildren;
}

export function Form({ parts, fields = [], submit, danger, inline, run, children }: Props) {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState("");
  async function onSubmit(event: Event) {
    event.preventDefault();
    if (busy) return;
    const data = new FormData(event.target as HTMLFormElement);
    setBusy(true);
    setProblem("");
    try {
      const names = [...fields.map(({ name }) => name), ...data.keys()];
      await run(Object.fromEntries(names.map((name) => [name, (data.get(name) as string) || undefined])));
    } catch (thrown) {
      setProblem(messageOf(thrown));
    }
    setBusy(false);
  }
  return (
    <form class={inline ? "inline" : ""} onSubmit={onSubmit} onInput={() => setProblem("")}>
      {parts}
      {fields.map((field) => (
        <Input key={field.name} {...field} />
      ))}
      <Notice tone="bad">{problem && <Message of={problem} />}</Notice>
      <div class="actions end">
        {children}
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
