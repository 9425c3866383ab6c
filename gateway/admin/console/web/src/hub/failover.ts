// Going on at another node. The session travels as a ticket in the fragment, which no server or proxy sees.
import { here, replace } from "../route";
import { Store } from "../store";
import { unanswered } from "./request";

export interface Peers {
  nodes: { name: string; url: string }[];
  ticket: string | null;
}

export const peers = new Store<Peers>({ nodes: [], ticket: null });
/** Set if the page came here because its node had gone. "unanswered": the last change there got no answer. */
export const movedHere = new Store("");
/** Whether leaving the page would lose somebody's work. */
export const unsaved = new Store(false);

addEventListener("beforeunload", (event) => {
  if (unsaved.value) event.preventDefault();
});

export function moveTo(url: string): void {
  location.assign(`${url}/${here({ moved: unanswered.value ? "unanswered" : 1, ticket: peers.value.ticket ?? "" })}`);
}

/** Moves to the first node that answers, unless the own node is back by then or work would be lost. */
export async function failOver(stillLost: () => boolean): Promise<void> {
  const probes = peers.value.nodes.map(async ({ url }) => {
    await fetch(`${url}/healthz`, { mode: "no-cors", cache: "no-store", signal: AbortSignal.timeout(5000) });
    return url;
  });
  const url = await Promise.any(probes).catch(() => null);
  if (url && stillLost() && !unsaved.value && !document.querySelector("dialog")) moveTo(url);
}

/** Takes out of the URL what moveTo() has put there, and returns the ticket. */
export function takeHandover(): string | undefined {
  const query = new URLSearchParams(location.hash.split("?")[1]);
  if (!query.has("moved")) return undefined;
  movedHere.set(query.get("moved") ?? "");
  replace(here({ moved: "", ticket: "" }));
  return query.get("ticket") ?? undefined;
}
