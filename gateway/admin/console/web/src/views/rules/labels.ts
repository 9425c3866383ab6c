// The hub's errors name the keys of a rule file. Beside a form, they name its fields instead.
import { words } from "../../text/format";
import { type Path, type Span, parse } from "../../text/json";
import { textIn } from "./edits";
import type { Diagnostic, RuleFile } from "./model";

/** By a key, or by a key and the one that holds it. */
const LABELS = new Map([
  ["id", "Name"],
  ["sink", "Name"],
  ["url", "URL"],
  ["dead_letter", "Dead-letter queue"],
  ["queue.name", "Queue"],
  ["stream.name", "Stream"],
  ["republish.topic", "To topic"],
  ["republish.qos", "QoS"],
  ["reject.reason", "Reason for the device"],
  ["shadow.device", "Of the device"],
  ["shadow.name", "Name of the shadow"],
  ["http.path", "Path behind its URL"],
]);

function pathAt(span: Span, offset: number): Path {
  const member = span.members?.find(({ from, span: { to } }) => from <= offset && offset < to);
  return member ? [member.key, ...pathAt(member.span, offset)] : [];
}

/** The keys from the rule or sink to the place of a fault. */
function pathOf(text: string, { line, column }: Diagnostic): Path {
  const lines = text.split("\n", line);
  const offset = [...lines.slice(0, -1), [...(lines.at(-1) ?? "")].slice(0, column - 1).join("")].join("\n").length;
  try {
    const path = pathAt(parse(text), offset);
    return typeof path[0] === "number" ? path.slice(1) : path;
  } catch {
    return [];
  }
}

/** "'name' must be …" becomes "Action 2: Queue must be …". */
export function inFormWords(files: RuleFile[], fault: Diagnostic): Diagnostic {
  const path = pathOf(textIn(files, fault.file) ?? "", fault);
  const [list, index, kind, key] = path;
  const inAction = (list === "actions" || list === "error_actions") && typeof index === "number";
  const place = inAction ? `${words(list.slice(0, -1))} ${index + 1}: ` : "";
  const name = inAction ? key : path.length === 1 && list;
  const label = inAction ? (LABELS.get(`${kind}.${key}`) ?? (key && words(String(key)))) : LABELS.get(String(name));
  if (!label) return { ...fault, message: place + fault.message };
  const quoted = `'${name}'`;
  const message = fault.message.includes(quoted) ? fault.message.replace(quoted, label) : `${label}: ${fault.message}`;
  return { ...fault, message: place + message };
}
