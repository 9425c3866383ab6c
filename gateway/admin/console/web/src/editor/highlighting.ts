// Colours for SQL, and for JSON with SQL in its strings. Whether a text is right is for the hub to say.
import { Decoration, MatchDecorator, ViewPlugin, type ViewUpdate } from "@codemirror/view";

// The name of a group is the class of what it matches.
const TOKENS = {
  sql: /(?<string>'[^']*')|(?<comment>--.*?(?=\\n|$))|(?<![\w.])(?:(?<literal>\d[\d.]*|true|false|null)|(?<keyword>select|value|from|where|foreach|do|incase|as|and|or|not|in|is|like|between|case|when|then|else|end))\b/gi,
  json: /(?<comment>\/\/.*|\/\*.*?\*\/)|(?<sql>(?<="sql"\s*:\s*)"(?:\\.|[^"\\])*")|(?<key>"(?:\\.|[^"\\])*"(?=\s*:))|(?<string>"(?:\\.|[^"\\])*")|(?<literal>-?\d[\d.]*|true|false|null)/g,
};

function paint(add: (from: number, to: number, mark: Decoration) => void, from: number, match: RegExpExecArray): void {
  const kind = Object.entries(match.groups ?? {}).find(([, text]) => text)?.[0];
  if (kind !== "sql") return add(from, from + match[0].length, Decoration.mark({ class: kind }));
  for (const inner of match[0].matchAll(new RegExp(TOKENS.sql))) paint(add, from + inner.index, inner);
}

export function highlighting(language: keyof typeof TOKENS) {
  const matcher = new MatchDecorator({
    regexp: TOKENS[language],
    decorate: (add, from, _to, match) => paint(add, from, match),
  });
  return ViewPlugin.define(
    (view) => ({
      marks: matcher.createDeco(view),
      update(update: ViewUpdate) {
        if (update.docChanged || update.viewportChanged) this.marks = matcher.createDeco(view);
      },
    }),
    { decorations: (plugin) => plugin.marks },
  );
}
