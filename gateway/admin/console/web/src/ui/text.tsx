// Small pieces of text. Whatever a client or an app has chosen is shown through <Text>.
import type { ComponentChildren } from "preact";
import { hasManual, manualUrl } from "../hub/manual";
import { useStore } from "../store";
import { number, time, visible } from "../text/format";

export type Tone = "good" | "warn" | "bad" | "plain";

export function Text({ of, max = 600 }: { of: string; max?: number }) {
  const text = visible(of, max);
  return (
    <bdi dir="ltr" class={text.length > 24 ? "long" : "short"}>
      {text}
    </bdi>
  );
}

/** A link to a page of the manual. If the manual is not installed, it shows `otherwise`. */
export function Manual({
  page,
  otherwise,
  children,
}: {
  page: string;
  otherwise?: string;
  children: string | string[];
}) {
  if (!useStore(hasManual)) return <>{otherwise}</>;
  return (
    <a href={manualUrl(page)} target="_blank">
      {children}
    </a>
  );
}

/** A message of the hub, in which the names of the manual's pages become links. */
export function Message({ of }: { of: string }) {
  return (
    <bdi dir="ltr" class="long">
      {visible(of, 1000)
        .split(/\b(docs(?:\/[\w-]+)+\.md)\b/)
        .map((part, at) =>
          at % 2 ? (
            <Manual page={part.slice("docs/".length)} otherwise={part}>
              {part}
            </Manual>
          ) : (
            part
          ),
        )}
    </bdi>
  );
}

/** A remedy, which has commands between backticks. Not for a client's text, which could pose as one. */
export function Sentence({ of }: { of: string }) {
  return (
    <>
      {visible(of, 1000)
        .split(/`(causeway [^`]*)`/)
        .map((part, at) => (at % 2 ? <code class="command">{part}</code> : <Message of={part} />))}
    </>
  );
}

/** An id, a topic or a name, perhaps as a link. */
export function Name({ of, to }: { of: string; to?: string | false }) {
  const name = (
    <code>
      <Text of={of} max={100} />
    </code>
  );
  return to ? <a href={to}>{name}</a> : name;
}

/** How tables and lists of facts show a value. */
export function shown(value: ComponentChildren): ComponentChildren {
  if (typeof value === "number") return <span class={value ? "" : "muted"}>{number(value)}</span>;
  return typeof value === "string" && value ? <Text of={value} /> : value;
}

export function Time({ ms }: { ms?: number }) {
  return ms ? <time title={new Date(ms).toJSON()}>{time(ms)}</time> : null;
}

export function Badge({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

/** A count that should be zero. */
export const alarming = (value?: number, tone: Tone = "warn") => value && <Badge tone={tone}>{number(value)}</Badge>;
