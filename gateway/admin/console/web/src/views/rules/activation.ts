import { refresh, request } from "../../hub/request";
import type { RuleSets } from "./model";

/** A request that activates a version. It waits until the nodes run that, so that the views do not show the old one. */
export async function activateBy(method: string, path: string, body: object): Promise<string> {
  const { active } = await request<{ active: number }>(method, path, body);
  let runs = false;
  for (let pauseMs = 200; !runs && pauseMs < 5000; pauseMs *= 2) {
    await new Promise((done) => setTimeout(done, pauseMs));
    const now = await request<RuleSets>("GET", "/v1/rules").catch(() => null);
    runs = now?.active === active && now.nodes.every((node) => node.active === active || node.set === null);
  }
  refresh();
  return `${active ? `Version ${active}` : "The folder rules_dir"} is active${
    runs ? "" : ", but not every node runs it yet"
  }.`;
}
