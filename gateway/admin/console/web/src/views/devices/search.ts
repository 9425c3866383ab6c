// Searches and counts of devices. A request looks at a bounded number of them, so a large fleet takes several.
import { useLayoutEffect, useState } from "preact/hooks";
import { type Answer, type Page, useWatch } from "../../hub/hooks";
import { type Refusal, generation, request } from "../../hub/request";
import { type Query, withQuery } from "../../route";
import { useStore } from "../../store";
import type { DevicePage } from "./model";
import { conditionsIn } from "./tags";

const PAGE = 50;
/** The stream would repeat a longer search every two seconds. */
const WATCHED_MAX = 2000;
const CERTIFICATE_KEYS = ["expires_within", "issuer"];
const SEARCH_KEYS = [
  "search",
  "online",
  "tag",
  "reported",
  "enabled",
  "seen",
  "seen_since",
  "not_seen_since",
  "gateway",
  "count",
];

type Devices = DevicePage & Page;
export type Found = Answer<Devices> & { searching?: boolean };

/** From the parameters of the view's link to those of GET /v1/devices. `seen` is "never", "7d" or "not-7d". */
export function searchOf({
  product,
  search,
  online,
  disabled,
  tag,
  reported,
  seen = "",
  expires_within,
  issuer,
  gateway,
}: Record<string, string>): Query {
  const when =
    seen === "never"
      ? { seen: "false" }
      : seen.startsWith("not-")
        ? { not_seen_since: seen.slice(4) }
        : { seen_since: seen };
  const enabled = disabled && "false";
  const conditions = { tag: conditionsIn(tag), reported: conditionsIn(reported) };
  return { product, search, online, enabled, expires_within, issuer, gateway, ...conditions, ...when };
}

const hasAny = (query: Query, keys: string[]) => keys.some((key) => [query[key]].flat().some(Boolean));

export const isByCertificate = (query: Query) => hasAny(query, CERTIFICATE_KEYS);

export const isSearch = (query: Query) => hasAny(query, SEARCH_KEYS) || isByCertificate(query);

const pathFor = (query: Query) => withQuery("/v1/devices", { presence: "true", max: PAGE, ...query });

const together = (before: Devices, page: Devices): Devices => ({
  ...page,
  devices: [...before.devices, ...page.devices],
  counts: [...(before.counts ?? []), ...(page.counts ?? [])],
  examined: (before.examined ?? 0) + (page.examined ?? 0),
  missing_nodes: [...new Set([...(before.missing_nodes ?? []), ...(page.missing_nodes ?? [])])],
});

/** The device behind a page only shows that there is a next one. */
const asPage = (data: Devices): Devices =>
  data.devices.length > PAGE
    ? { ...data, devices: data.devices.slice(0, PAGE), next: data.devices[PAGE - 1]?.key }
    : data;

/** The answers to a request and to those that go on behind it, as far as the fleet goes. */
export async function* pagesOf<T>(method: string, path: string, query: Query, body?: object) {
  let after: string | undefined;
  do {
    const page = await request<T & Page>(method, withQuery(path, { ...query, after }), body);
    yield page;
    after = page.next;
  } while (after);
}

export async function countOf(search: Query): Promise<number> {
  let all = 0;
  for await (const { counts = [] } of pagesOf<DevicePage>("GET", "/v1/devices", { ...search, count: "true" }))
    for (const one of counts) all += one.all;
  return all;
}

/** Reads on until a page of devices is full or the fleet ends. With `once`, it stops after one request. */
export function useDevices(query: Query, once = false): Found {
  const path = pathFor(query);
  const filtered = isSearch(query);
  const [found, setFound] = useState<Found & { path?: string }>({});
  useLayoutEffect(() => {
    if (!filtered) return;
    let wanted = true;
    async function search() {
      let data: Devices = { devices: [], next: query.after?.toString() };
      for (let searching = true; searching && wanted;) {
        const rest = pathFor({ ...query, after: data.next, max: PAGE + 1 - data.devices.length });
        const page = await request<Devices>("GET", rest);
        data = together(data, page);
        searching = !once && !!page.next && data.devices.length <= PAGE;
        if (wanted) setFound({ path, data: asPage(data), searching });
      }
    }
    search().catch((error: Refusal) => wanted && setFound({ path, error }));
    return () => {
      wanted = false;
    };
  }, [path, once, useStore(generation)]);
  const read = found.path === path ? found : {};
  const done = !!read.data && !read.searching;
  const short = done && (read.data?.examined ?? 0) <= WATCHED_MAX;
  const live = useWatch<DevicePage>((!filtered || short) && path);
  if (!filtered) return live;
  // One watched request may end before the search would.
  const whole = live.data && (!live.data.next || live.data.devices.length === PAGE);
  return short && whole ? live : { ...read, still: done && !short };
}
