// A form over a JSON document, with that JSON one click away. The text is the only state, and a field changes its own
// value in it when somebody types there. So nothing is lost that the form does not know.
import { type ComponentChildren, createContext } from "preact";
import { useContext, useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { messageOf } from "../hub/request";
import { type Path, isObject, parse, spanAt, textOf, withText, withValue } from "../text/json";
import { Code } from "./code";
import { KeptEdits } from "./edits";
import { type Field, Input } from "./form";
import { Notice } from "./layout";

interface Edited {
  get(path: Path): unknown;
  set(path: Path, value: unknown): void;
  /** For changes after which the fields must read their values anew. */
  reshape(change: (text: string) => string): void;
}

const Context = createContext<Edited | null>(null);

export const useDocument = () => useContext(Context) as Edited;

/** Throws what is wrong with the text. */
export function objectOf(text = ""): Record<string, unknown> {
  const { value } = parse(text);
  if (!isObject(value)) throw new Error("The JSON must be one object, in { and }.");
  return value;
}

function read(text: string) {
  try {
    objectOf(text);
    return { root: parse(text) };
  } catch (problem) {
    return { problem: messageOf(problem) };
  }
}

/** Part of a Form, to whose values it adds the text as `document`. `text` is only what it begins with. */
export function Document(props: { text: string; onChange?(text: string): void; children: ComponentChildren }) {
  const edits = useContext(KeptEdits);
  const [first] = useState(props.text);
  const [text, setText] = useState(() => edits?.restore("document", first) ?? first);
  useLayoutEffect(() => {
    if (text !== first) props.onChange?.(text);
  }, []);
  const { root, problem } = useMemo(() => read(text), [text]);
  const [asJson, showJson] = useState(!root);
  const [shape, setShape] = useState(0);
  const latest = useRef(text);
  function change(next: string) {
    setText((latest.current = next));
    edits?.note("document", first, next);
    props.onChange?.(next);
  }
  const edited: Edited = {
    get: (path) => root && spanAt(root, path)?.value,
    set(path, value) {
      const next = withValue(latest.current, path, value);
      // An empty "signature" or "batch" is not the same as none, and is not meant. An empty "tls" still requires TLS.
      const group = path.slice(0, 1);
      const emptied = path.length === 2 && path[0] !== "tls" && spanAt(parse(next), group)?.members?.length === 0;
      change(emptied ? withText(next, group) : next);
    },
    reshape(how) {
      change(how(latest.current));
      setShape(shape + 1);
    },
  };
  return (
    <Context.Provider value={edited}>
      <input type="hidden" name="document" value={text} />
      <div class="actions">
        <div class="segments" role="group" aria-label="Edit as">
          <button type="button" aria-pressed={!asJson} disabled={!root} onClick={() => showJson(false)}>
            Form
          </button>
          <button type="button" aria-pressed={asJson} onClick={() => showJson(true)}>
            JSON
          </button>
        </div>
        {!asJson && <small>Keys that have no field are kept.</small>}
      </div>
      {asJson ? (
        <Code text={text} label="Definition" language="json" faults={[]} onChange={change} />
      ) : (
        <div class="fields" key={shape}>
          {props.children}
        </div>
      )}
      <Notice tone="warn">{problem}</Notice>
    </Context.Provider>
  );
}

const isLine = (value: unknown): value is string => typeof value === "string" && !/[\r\n]/.test(value);
const linesOf = (text: string) => text.split("\n").filter((line) => line.trim());

function pairOf(line: string): [string, string] {
  const [, name = line, value = ""] = /^(.*?)[:=](.*)$/.exec(line) ?? [];
  return [name.trim(), value.trim()];
}

export const pairsOf = (text: string) => Object.fromEntries(linesOf(text).map(pairOf));

function showPairs(value: unknown): string | false {
  if (!isObject(value)) return false;
  const lines = Object.entries(value).map(([name, text]) => {
    const line = `${name}: ${text}`;
    return isLine(line) && pairOf(line)[0] === name && pairOf(line)[1] === text && line;
  });
  return lines.every(Boolean) && lines.join("\n");
}

/** For each kind of field: its control, a value as its text (false if the field cannot hold it), and the way back. */
const KINDS = {
  text: [undefined, (value) => isLine(value) && value, (text) => text],
  lines: ["lines", (value) => typeof value === "string" && value, (text) => text],
  number: ["number", (value) => Number.isSafeInteger(value) && String(value), Number],
  flag: ["checkbox", (value) => typeof value === "boolean" && String(value), Boolean],
  list: [
    "lines",
    (value) => Array.isArray(value) && value.every(isLine) && value.join("\n"),
    (text) => linesOf(text).map((line) => line.trim()),
  ],
  pairs: ["lines", showPairs, pairsOf],
} satisfies Record<string, [Field["type"], (value: unknown) => string | false, (text: string) => unknown]>;

/** The field of one value. While it is empty or not checked, the document lacks the key. */
export function Bound({
  at,
  kind = "text",
  ...field
}: { at: Path; kind?: keyof typeof KINDS } & Omit<Field, "name" | "type" | "value">) {
  const { get, set } = useDocument();
  const [type, show, take] = KINDS[kind];
  const [first] = useState(() => get(at));
  const value = first === undefined ? "" : show(first);
  if (value === false || (value && field.options?.every(([key]) => key !== value)))
    return <Input name="" label={field.label} value={JSON.stringify(first)} disabled hint="Change this in the JSON." />;
  const apiKey = at.join(".").replace(/\.(\d+)/g, "[$1]");
  return (
    <Input
      {...field}
      name=""
      apiKey={apiKey}
      type={type}
      value={value}
      onInput={(text) => set(at, text ? take(text) : undefined)}
    />
  );
}

/** Boxes for the words of a list. */
export function Choices({ at, label, options }: { at: Path; label: string; options: [string, string][] }) {
  const { get, set } = useDocument();
  const chosen = [get(at) ?? []].flat();
  return (
    <fieldset class="choices">
      <legend>{label}</legend>
      {options.map(([word, text]) => (
        <Input
          name=""
          type="checkbox"
          label={text}
          value={String(chosen.includes(word))}
          onInput={(on) => set(at, on ? [...chosen, word] : chosen.filter((one) => one !== word))}
        />
      ))}
    </fieldset>
  );
}

function swapped(text: string, at: Path, index: number): string {
  const [upper, lower] = [index - 1, index].map((one) => {
    const span = spanAt(parse(text), [...at, one]);
    return span && textOf(text, span);
  });
  return withText(withText(text, [...at, index - 1], lower), [...at, index], upper);
}

interface Repeated {
  at: Path;
  label: string;
  noun: string;
  hint?: string;
  /** What a new item begins as. */
  fresh: object | string;
  /** The order means nothing, so items cannot be moved. */
  unordered?: boolean;
  /** Whether the last item must stay the last, so that a new one goes before it. */
  closes?(item: unknown): boolean;
  children(at: Path): ComponentChildren;
}

/** The items of a list, which can be added, removed and moved. */
export function Repeat({ at, label, noun, hint, fresh, unordered, closes, children }: Repeated) {
  const { get, reshape } = useDocument();
  const list = get(at);
  const items = Array.isArray(list) ? list : [];
  const id = useId();
  const name = at.join("-");
  const button = (text: string, named: string, how: (text: string) => string) => (
    <button
      type="button"
      aria-label={named}
      onClick={({ currentTarget: { form } }) => {
        reshape(how);
        // All fields are made anew, and the keyboard's place must not go with the old ones.
        requestAnimationFrame(() =>
          form?.querySelector<HTMLElement>(`[data-list=${name}] > :last-child > button`)?.focus(),
        );
      }}
    >
      {text}
    </button>
  );
  function add(text: string) {
    const longer = withValue(text, [...at, items.length], fresh);
    return closes?.(items.at(-1)) ? swapped(longer, at, items.length) : longer;
  }
  return (
    <fieldset data-list={name} aria-describedby={hint && id}>
      <legend>{label}</legend>
      {hint && <small id={id}>{hint}</small>}
      {items.map((_, index) => (
        <div class="fields item" role="group" aria-label={`${noun} ${index + 1}`}>
          {children([...at, index])}
          <div class="actions end">
            {index > 0 &&
              !unordered &&
              button("Move up", `Move up ${noun} ${index + 1}`, (text) => swapped(text, at, index))}
            {button("Remove", `Remove ${noun} ${index + 1}`, (text) => withText(text, [...at, index]))}
          </div>
        </div>
      ))}
      <div>{button(`Add ${noun}`, `Add ${noun}`, add)}</div>
    </fieldset>
  );
}

/** Fields that few need. They are folded away unless the document has one of the keys. */
export function More({ label, keys, children }: { label: string; keys: string[]; children: ComponentChildren }) {
  const { get } = useDocument();
  const isSet = (value: unknown): boolean => (value instanceof Object ? Object.values(value).some(isSet) : !!value);
  const [open] = useState(keys.some((key) => isSet(get([key]))));
  return (
    <details open={open}>
      <summary>{label}</summary>
      <div class="fields">{children}</div>
    </details>
  );
}
