// The lines by which two texts differ.

export interface Line {
  mark: " " | "+" | "-";
  text: string;
}

const CELLS_MAX = 4_000_000;
const CONTEXT = 3;

const marked = (mark: Line["mark"], texts: string[]) => texts.map((text) => ({ mark, text }));

/** By the longest common subsequence. If that is too much work, all of one is replaced by all of the other. */
function compare(old: string[], next: string[]): Line[] {
  const lines: Line[] = [];
  let i = 0;
  let j = 0;
  if (old.length * next.length <= CELLS_MAX) {
    const width = next.length + 1;
    const table = new Uint16Array((old.length + 1) * width);
    const common = (a: number, b: number) => table[a * width + b] ?? 0;
    for (let a = old.length - 1; a >= 0; a--) {
      for (let b = next.length - 1; b >= 0; b--) {
        table[a * width + b] =
          old[a] === next[b] ? common(a + 1, b + 1) + 1 : Math.max(common(a + 1, b), common(a, b + 1));
      }
    }
    while (i < old.length && j < next.length) {
      const mark = old[i] === next[j] ? " " : common(i + 1, j) >= common(i, j + 1) ? "-" : "+";
      lines.push({ mark, text: (mark === "+" ? next[j] : old[i]) ?? "" });
      if (mark !== "+") i++;
      if (mark !== "-") j++;
    }
  }
  return [...lines, ...marked("-", old.slice(i)), ...marked("+", next.slice(j))];
}

/** The changed lines and a few around them. */
export function diff(before: string, after: string): Line[] {
  const old = before ? before.split("\n") : [];
  const next = after ? after.split("\n") : [];
  const shorter = Math.min(old.length, next.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && old[head] === next[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === next.at(-1 - tail)) tail++;
  const lines = [
    ...marked(" ", old.slice(0, head)),
    ...compare(old.slice(head, old.length - tail), next.slice(head, next.length - tail)),
    ...marked(" ", old.slice(old.length - tail)),
  ];
  const near = (at: number) =>
    lines.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some((line) => line.mark !== " ");
  return lines.flatMap((line, at) => (near(at) ? [line] : marked(" ", near(at - 1) ? ["⋯"] : [])));
}
