// Where the person is. All of it stands in the URL's fragment, so that every view, filter and page has a link.
import { Store, useStore } from "./store";

export type Query = Record<string, string | string[] | number | undefined>;

function current() {
  const [path = "", ...query] = location.hash.slice(2).split("?");
  return { parts: path.split("/"), query: Object.fromEntries(new URLSearchParams(query.join("?"))) };
}

const route = new Store(current());
addEventListener("hashchange", () => route.set(current()));

/** The parts are still percent-encoded. */
export const useRoute = () => useStore(route);

export function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Text as one part of a path. Browsers resolve dots even when they are encoded, so the API takes them behind an @. */
export const encode = (text: string) => (/^\.\.?$/.test(text) ? `@${text}` : encodeURIComponent(text));

/** The API's handle of a client, out of a link that anybody may have written. */
export const handleOf = (part: string) => (/^@(\.\.?|[0-9a-f]{32})$/.test(part) ? part : encode(decode(part)));

/** Leaves out what is empty, and repeats the key for each item of a list. */
export function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query).flatMap(([key, values]) =>
    [values].flat().flatMap((value) => (value ? `${key}=${encodeURIComponent(value)}` : [])),
  );
  return pairs.length ? `${path}?${pairs.join("&")}` : path;
}

/** The link to this view with some parameters changed. */
export const here = (changes: Query) =>
  withQuery(`#/${route.value.parts.join("/")}`, { ...route.value.query, ...changes });

export function go(link: string): void {
  location.hash = link;
}

const unansweredSubmits = new Set<{ place: string }>();

/** Notes where a form was submitted for as long as its work takes. */
export async function submitting(work: () => unknown): Promise<void> {
  const submit = { place: location.hash };
  unansweredSubmits.add(submit);
  try {
    await work();
  } finally {
    unansweredSubmits.delete(submit);
  }
}

/** Like go(), for the end of a form's work. Who has gone elsewhere meanwhile stays there, and it returns false. */
export function goOn(link: string): boolean {
  const waited = [...unansweredSubmits].every(({ place }) => place === location.hash);
  if (waited) go(link);
  return waited;
}

/** Like go(), but the place that is left does not stay in the browser's history. */
export function replace(link: string): void {
  history.replaceState(null, "", link);
  route.set(current());
}
