// Who is signed in. The token is exchanged for a cookie that scripts cannot read, and is not kept.
import { Store } from "../store";
import { Refusal, messageOf, request } from "./request";

export type Right =
  | "read"
  | "platform"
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

export interface Scope {
  products: string[];
  tag?: string;
  name_prefix: string;
}

export interface Session {
  who: string;
  by: "cookie" | "token" | "certificate" | "loopback";
  role: "read-only" | "app" | "operator" | "admin";
  node: string;
  queues: string[];
  scope: Scope | null;
  may: Record<Right, boolean>;
}

/** Undefined until the node has answered; null if nobody is signed in. */
export const session = new Store<Session | null | undefined>(undefined);
export const signedOutBecause = new Store("");

/** Only decides what is offered. The hub checks every request itself. */
export const may = (right: Right) => session.value?.may[right] ?? false;

/** Somebody with a scope may "read" a part of the hub, and never has the right "platform". */
export const ownScope = () => session.value?.scope ?? undefined;

export function endSession(reason: string): void {
  signedOutBecause.set(reason);
  session.set(null);
}

/** A node that has just started answers with 503 for up to 5 s. */
async function requestSession(method: string, body?: object): Promise<Session> {
  for (let tries = 0; ; tries++) {
    try {
      return await request<Session>(method, "/v1/session", body);
    } catch (problem) {
      if (!(problem instanceof Refusal && problem.status === 503) || tries === 12) throw problem;
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }
}

export async function signIn(proof: { token: string } | { ticket: string }): Promise<void> {
  session.set(await requestSession("POST", proof));
}

export async function resume(ticket?: string): Promise<void> {
  try {
    session.set(await requestSession("GET"));
  } catch (problem) {
    if (ticket) await signIn({ ticket }).catch((refusal) => endSession(messageOf(refusal)));
    else endSession(problem instanceof Refusal && problem.status === 401 ? "" : messageOf(problem));
  }
}

export async function signOut(): Promise<void> {
  await requestSession("DELETE");
  location.reload(); // so that nothing of this person stays in memory
}
