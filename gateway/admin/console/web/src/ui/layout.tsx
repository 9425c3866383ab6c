// What every view is made of.
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import type { Answer, Page } from "../hub/hooks";
import { here, useRoute } from "../route";
import { visible } from "../text/format";
import { withLabels } from "./labels";
import { type Tone, Text, shown } from "./text";

interface Titled {
  title?: string;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

type Link = [label: string, to: string];

export function View({
  title = "",
  parent,
  tabs,
  actions,
  children,
}: Titled & { parent?: Link; tabs?: (Link | false)[] }) {
  const path = `#/${useRoute().parts.join("/")}`;
  useEffect(() => {
    document.title = `${visible(title, 40)} · Causeway`;
  }, [title]);
  return (
    <>
      <header class="head">
        <div>
          {parent && <a href={parent[1]}>‹ {parent[0]}</a>}
          <h1>
            <Text of={title} max={100} />
          </h1>
        </div>
        <div class="actions">{actions}</div>
      </header>
      {tabs && (
        <nav class="tabs" aria-label="Parts of this view">
          {tabs.map(
            (tab) =>
              tab && (
                <a href={tab[1]} aria-current={tab[1] === path && "page"}>
                  {tab[0]}
                </a>
              ),
          )}
        </nav>
      )}
      {children}
    </>
  );
}

export function Card({ title, actions, children }: Titled) {
  return (
    <section class="card">
      {title && (
        <header class="head">
          <h2>
            <Text of={title} />
          </h2>
          <div class="actions">{actions}</div>
        </header>
      )}
      {children}
    </section>
  );
}

export function Notice({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  return children ? (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      {shown(children)}
    </div>
  ) : null;
}

/** Names and values. Those without a value are left out. */
export function Facts({
  of,
  look = "facts",
}: {
  of: Record<string, ComponentChildren>;
  look?: "facts" | "tiles" | "sums";
}) {
  return (
    <dl class={look}>
      {Object.entries(of)
        .filter(([, value]) => value || value === 0)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{shown(value)}</dd>
          </div>
        ))}
    </dl>
  );
}

/** Shows an answer once it is there, with its error or its gaps. */
export function Loaded<T extends Page>({
  from: { data, error, still },
  children,
}: {
  from: Answer<T>;
  children: (data: T) => ComponentChildren;
}) {
  const missing = [
    ...(data?.missing_nodes ?? []).map((node) => `node ${node}`),
    ...(data?.missing_sets ?? []).map((set) => `set ${set}`),
  ].join(", ");
  return (
    <>
      <Notice tone="bad">{error && withLabels(error.message, document.querySelector("[role=search]"))}</Notice>
      <Notice tone="warn">{missing && `This may be incomplete: ${missing} did not answer.`}</Notice>
      <Notice>{still && "This is too large to be kept up to date. Search again to read it anew."}</Notice>
      {data
        ? children(data)
        : !error && (
            <p class="empty" aria-busy="true">
              Loading…
            </p>
          )}
    </>
  );
}

/** Cursors only lead forward. The browser's Back leads to the page before. */
export function Pager({ next }: { next?: string }) {
  const { after } = useRoute().query;
  if (!after && !next) return null;
  return (
    <div class="actions end">
      {after && (
        <a class="button" href={here({ after: "" })}>
          First page
        </a>
      )}
      {next && (
        <a class="button" href={here({ after: next })}>
          Next page
        </a>
      )}
    </div>
  );
}
