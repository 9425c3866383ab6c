// The manual, which the hub serves below /docs/ if it is installed.
import { Store } from "../store";

export const hasManual = new Store(false);

/** `page` is a path below docs/, such as "devices/coap.md". The empty one is the manual's first page. */
export const manualUrl = (page: string) => `docs/${page.replace("README.md", "index.md").replace(".md", ".html")}`;

export function lookForManual(): void {
  fetch(manualUrl("")).then(
    (response) => hasManual.set(response.ok),
    () => hasManual.set(false),
  );
}
