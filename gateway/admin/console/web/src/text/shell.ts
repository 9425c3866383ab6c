// Command lines for a POSIX shell.

/** Any text as one word, in which the shell expands nothing. */
export const quoted = (text: string) =>
  /^[\w./:@][\w./:@=,-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** A template for a part of a line. It quotes every value, and leaves the literal text as it is. */
export const shell = (literals: TemplateStringsArray, ...values: (string | number)[]) =>
  String.raw({ raw: literals }, ...values.map((value) => quoted(String(value))));

export const joined = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join(" ");
