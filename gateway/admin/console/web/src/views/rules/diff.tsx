import { diff } from "../../text/diff";
import { visibleLines } from "../../text/format";
import { Name } from "../../ui";
import { namesIn, textIn } from "./edits";
import type { RuleFile } from "./model";

const TONES = { " ": "plain", "+": "good", "-": "bad" };

export function Lines({ of }: { of: { mark: keyof typeof TONES; text: string }[] }) {
  return (
    <pre class="diff" tabIndex={0}>
      {of.map(({ mark, text }) => (
        <span class={TONES[mark]}>
          {mark} {visibleLines(text)}
        </span>
      ))}
    </pre>
  );
}

export function Diff({ before, after }: { before: RuleFile[]; after: RuleFile[] }) {
  if ([...before, ...after].some((file) => !Object.hasOwn(file, "text")))
    return <p class="muted">Only an admin may read these files.</p>;
  const textOf = (files: RuleFile[], name: string) => textIn(files, name)?.replaceAll("\r\n", "\n") ?? "";
  const names = namesIn(before, after).filter((name) => textOf(before, name) !== textOf(after, name));
  if (!names.length) return <p class="muted">The files are the same.</p>;
  return (
    <>
      {names.map((name) => (
        <>
          <h3>
            <Name of={name} />
          </h3>
          <Lines of={diff(textOf(before, name), textOf(after, name))} />
        </>
      ))}
    </>
  );
}
