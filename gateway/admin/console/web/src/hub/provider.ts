// Signing in at an identity provider. The hub makes and checks the state, and the page only carries it.
import { messageOf, request } from "./request";
import { type Session, endSession, session } from "./session";

const path = "/v1/session/provider";
const viewKey = "causeway-view";
const redirect_uri = () => location.origin + location.pathname;

/** The provider's address; empty if the hub has none. */
export const issuer = async () => (await request<{ issuer: string }>("GET", path)).issuer;

export async function goToProvider(): Promise<void> {
  const { url } = await request<{ url: string }>("POST", path, { redirect_uri: redirect_uri() });
  sessionStorage.setItem(viewKey, location.hash);
  location.assign(url);
}

/** False unless the provider has sent the browser here. Otherwise it signs in, at the view that was left. */
export function returnFromProvider(): boolean {
  const query = new URLSearchParams(location.search);
  if (!query.has("state")) return false;
  history.replaceState(null, "", location.pathname + (sessionStorage.getItem(viewKey) ?? ""));
  dispatchEvent(new Event("hashchange"));
  const proof = { redirect_uri: redirect_uri(), code: query.get("code"), state: query.get("state") };
  if (proof.code) {
    request<Session>("PUT", path, proof).then(
      (person) => session.set(person),
      (problem) => endSession(messageOf(problem)),
    );
  } else {
    // Anybody can write such a link, so only a code is shown, and not a text.
    const code = /^[a-z_]{1,40}$/.exec(query.get("error") ?? "")?.[0] ?? "no code";
    endSession(`The identity provider has not signed you in (${code}).`);
  }
  return true;
}
