// Reads JSON as rule files have it, with comments and trailing commas, and changes single values in its text.
// All else stays as it was written: unknown keys, comments, layout, and numbers that JavaScript would round.

/** The keys and indexes that lead to a value. */
export type Path = (string | number)[];

export interface Span {
  from: number;
  to: number;
  value: unknown;
  /** Of an object or array. */
  members?: Member[];
}

interface Member {
  key: string | number;
  from: number;
  span: Span;
  /** Where the comma behind it stands. */
  comma?: number;
}

const DEPTH_MAX = 64;
const TOKEN = /\s+|\/\/.*|\/\*[^]*?\*\/|("[^"\\\n]*(?:\\.[^"\\\n]*)*"|[\w.+-]+|[^])/y;

/** Line and column of an offset. Both count from 1, and the column counts characters. */
export function placeOf(text: string, offset: number) {
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: [...(lines.at(-1) ?? "")].length + 1 };
}

/** Throws an Error that names line and column. */
export function parse(text: string): Span {
  let token = "";
  let at = 0;
  function advance() {
    TOKEN.lastIndex = at + token.length;
    let found = TOKEN.exec(text);
    while (found && !found[1]) found = TOKEN.exec(text);
    [token, at] = [found?.[1] ?? "", found?.index ?? text.length];
  }
  function fail(wanted: string): never {
    const { line, column } = placeOf(text, at);
    throw new Error(`The JSON needs ${wanted} at line ${line}, column ${column}.`);
  }
  function scalar(wanted: string): Span {
    let value;
    try {
      value = JSON.parse(token);
    } catch {
      fail(wanted);
    }
    const span = { from: at, to: at + token.length, value };
    advance();
    return span;
  }
  function key(): string {
    if (!token.startsWith('"')) fail("a key in double quotes");
    const name = scalar("a key in double quotes").value as string;
    if (token !== ":") fail("a colon");
    advance();
    return name;
  }
  function any(depth: number): Span {
    if (token !== "{" && token !== "[") return scalar("a value");
    if (depth > DEPTH_MAX) fail("less nesting");
    const [from, close] = [at, token === "{" ? "}" : "]"];
    const members: Member[] = [];
    for (advance(); (token as string) !== close;) {
      const member: Member = { from: at, key: close === "}" ? key() : members.length, span: any(depth + 1) };
      members.push(member);
      if ((token as string) === ",") {
        member.comma = at;
        advance();
      } else if (token !== close) fail(`a comma or ${close}`);
    }
    const to = at + 1;
    advance();
    const pairs = members.map((member) => [member.key, member.span.value]);
    return { from, to, members, value: close === "}" ? Object.fromEntries(pairs) : pairs.map((pair) => pair[1]) };
  }
  advance();
  const root = any(0);
  if (token) fail("its end");
  return root;
}

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

export const spanAt = (root: Span, path: Path) =>
  path.reduce<Span | undefined>((span, key) => span?.members?.find((member) => member.key === key)?.span, root);

const indentAt = (text: string, at: number) => /^[ \t]*/.exec(text.slice(text.lastIndexOf("\n", at) + 1))?.[0] ?? "";

const newlineOf = (text: string) => (text.includes("\r\n") ? "\r\n" : "\n");

/** The text of a value, moved to the left margin. */
export const textOf = (text: string, { from, to }: Span) =>
  text
    .slice(from, to)
    .replaceAll("\r\n", "\n")
    .replaceAll(`\n${indentAt(text, from)}`, "\n");

const placed = (text: string, piece: string, indent: string) =>
  piece.replace(/\r?\n(?=(.?))/g, (_, next) => newlineOf(text) + (next ? indent : ""));

function append(text: string, { from, to, members = [] }: Span, piece: string): string {
  const last = members.at(-1);
  const end = text.slice(0, to - 1).trimEnd().length;
  const outer = indentAt(text, from);
  const ownLine = last && text.slice(from, last.from).includes("\n");
  const indent = ownLine ? indentAt(text, last.from) : `${outer}  `;
  const oneLine = last && !(text.slice(from, to) + piece).includes("\n");
  const added = oneLine ? ` ${piece}` : placed(text, `\n${piece}`, indent);
  const tail =
    last || text.slice(end, to).includes("\n") ? text.slice(end) : newlineOf(text) + outer + text.slice(to - 1);
  const cut = last && last.comma === undefined ? last.span.to : end;
  return text.slice(0, cut) + (last && last.comma === undefined ? "," : "") + text.slice(cut, end) + added + tail;
}

function remove(text: string, members: Member[], member: Member): string {
  const blank = (of: string, at?: number) => (at === undefined ? of : of.slice(0, at) + of.slice(at + 1));
  const after = blank(text, member.comma).slice(member.span.to);
  const before = blank(text, member.comma === undefined ? members.at(-2)?.comma : undefined).slice(
    0,
    member.from - Number(member.comma === undefined && members.length > 1),
  );
  // The line break in front may end a comment, so it goes only if another follows.
  return /^[ \t]*\r?\n/.test(after) ? before.trimEnd() + after : before.replace(/ $/, "") + after;
}

/** With `piece`, which is JSON, at the path. What leads there is made as needed. Undefined removes the value. */
export function withText(text: string, path: Path, piece?: string): string {
  const root = parse(text);
  const old = spanAt(root, path);
  if (old && piece !== undefined)
    return text.slice(0, old.from) + placed(text, piece, indentAt(text, old.from)) + text.slice(old.to);
  const [outer, key] = [path.slice(0, -1), path.at(-1)];
  const parent = spanAt(root, outer);
  if (piece === undefined) {
    const member = parent?.members?.find((one) => one.key === key);
    return member ? remove(text, parent?.members ?? [], member) : text;
  }
  const named = typeof key === "string";
  if (!parent?.members || isObject(parent.value) !== named)
    return withText(withText(text, outer, named ? "{}" : "[]"), path, piece);
  return append(text, parent, named ? `${JSON.stringify(key)}: ${piece}` : piece);
}

export const pretty = (value: unknown) => JSON.stringify(value, null, 2);

export const withValue = (text: string, path: Path, value: unknown) =>
  withText(text, path, value === undefined ? undefined : pretty(value));

/** Objects as maps, and all other values as their text. */
export type Tree = string | Map<string, Tree>;

export const treeOf = (text: string, span = parse(text)): Tree =>
  isObject(span.value)
    ? new Map(span.members?.map((member) => [String(member.key), treeOf(text, member.span)]))
    : text.slice(span.from, span.to);

/** The merge patch (RFC 7386) that leads from one to the other. Undefined if they are the same. */
export function patchOf(before: Tree | undefined, after: Tree | undefined): string | undefined {
  if (!(after instanceof Map)) return before === after ? undefined : (after ?? "null");
  const old = before instanceof Map ? before : new Map<string, Tree>();
  const members = [...new Set([...old.keys(), ...after.keys()])].flatMap((key) => {
    const patch = patchOf(old.get(key), after.get(key));
    return patch ? `${JSON.stringify(key)}:${patch}` : [];
  });
  return members.length || old !== before ? `{${members.join()}}` : undefined;
}
