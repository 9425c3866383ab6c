// Who is signed in. The token is exchanged for a cookie that scripts cannot read, and is not kept.
import { Store } from "../store";
import { Refusal, messageOf, request } from "./request";

export type Right =
  | "read"
  | "rules"
  | "products"
  | "devices"
  | "bans"
  | "cluster"
  | "queues"
  | "streams"
  | "publish"
  | "subscribe"
  | "payloads"
  | "tokens";

export interface Session {
  who: string;
  by: "cookie" | "token" | "certificate" | "loopback";
  role: "read-only" | "app" | "operator" | "admin";
  node: string;
  queues: string[];
  may: Record<Right, boolean>;
}

/** Undefined until the node has answered; null if nobody is signed in. */
export const session = new Store<Session | null | undefined>(undefined);
export const signedOutBecause = new Store("");

/** Only decides what is offered. The hub checks every request itself. */
export const may = (right: Right) => session.value?.may[right] ?? false;

export function endSession(reason: string): void {
  signedOutBecause.set(reason);
  session.set(null);
}

export async function signIn(proof: { token: string } | { ticket: string }): Promise<void> {
  session.set(await request<Session>("POST", "/v1/session", proof));
}

export async function resume(ticket?: string): Promise<void> {
  try {
    session.set(await request<Session>("GET", "/v1/session"));
  } catch (problem) {
    if (ticket) await signIn({ ticket }).catch((refusal) => endSession(messageOf(refusal)));
    else endSession(problem instanceof Refusal && problem.status === 401 ? "" : messageOf(problem));
  }
}

export async function signOut(): Promise<void> {
  await request("DELETE", "/v1/session");
  location.reload(); // so that nothing of this person stays in memory
}
