// One page of devices. A request looks at a bounded number of them, so a search among many takes several.
import { useLayoutEffect, useState } from "preact/hooks";
import { type Answer, type Page, useWatch } from "../../hub/hooks";
import { type Refusal, generation, request } from "../../hub/request";
import { type Query, withQuery } from "../../route";
import { useStore } from "../../store";
import type { DevicePage } from "./model";

const PAGE = 50;
/** The stream would repeat a longer search every two seconds. */
const WATCHED_MAX = 2000;

type Found = Answer<DevicePage & Page> & { searching?: boolean };

const pathFor = (query: Query) => withQuery("/v1/devices", { presence: "true", max: PAGE, ...query });

export function useDevices(query: Query): Found {
  const path = pathFor(query);
  const filtered = !!(query.search || query.online);
  const [found, setFound] = useState<Found & { path?: string }>({});
  useLayoutEffect(() => {
    if (!filtered) return;
    let wanted = true;
    async function search() {
      let data: DevicePage & Page = { devices: [], next: query.after?.toString() };
      for (let searching = true; searching && wanted;) {
        const rest = pathFor({ ...query, after: data.next, max: PAGE - data.devices.length });
        const page = await request<DevicePage & Page>("GET", rest);
        const devices = [...data.devices, ...page.devices];
        data = { ...page, devices, examined: (data.examined ?? 0) + (page.examined ?? 0) };
        searching = !!page.next && devices.length < PAGE;
        if (wanted) setFound({ path, data, searching });
      }
    }
    search().catch((error: Refusal) => wanted && setFound({ path, error }));
    return () => {
      wanted = false;
    };
  }, [path, useStore(generation)]);
  const read = found.path === path ? found : {};
  const short = !!read.data && !read.searching && (read.data.examined ?? 0) <= WATCHED_MAX;
  const live = useWatch<DevicePage>((!filtered || short) && path);
  if (!filtered || (short && live.data)) return live;
  return { ...read, still: !!read.data && !read.searching && !short };
}
