// The one stream that feeds the page. Components say what they want, and it is opened again whenever that changes.
// It is read with fetch(), because EventSource does not tell why a stream was refused.
import { type Query, withQuery } from "../route";
import { Store } from "../store";
import { type Peers, failOver, peers } from "./failover";
import { Refusal, generation, refresh } from "./request";
import { endSession, session } from "./session";

const SILENCE_MS = 8000;
const RETRY_MS = 1500;

export interface Interest {
  /** Its parameters of GET /v1/stream, asked for at each opening. */
  query(): Query;
  /** By the name of the event. */
  on: Record<string, (data: never) => void>;
  /** Given by those that the hub may refuse, and that cannot catch up after a pause. */
  refused?(reason: string): void;
  /** The stream has broken off or could not be opened. Nothing comes until the next opening. */
  broken?(): void;
}

/** Why nothing comes; empty while all is well. */
export const trouble = new Store("");

const interests = new Set<Interest>();
let current: AbortController | undefined;
let timer = 0;
let failures = 0;

export function want(interest: Interest): () => void {
  interests.add(interest);
  reopen();
  return () => {
    interests.delete(interest);
    reopen();
  };
}

function reopen(afterMs = 10): void {
  current?.abort();
  current = undefined;
  clearTimeout(timer);
  timer = setTimeout(open, afterMs);
}

// A browser opens six connections to a host, so tabs in the background give theirs up.
const needed = () => session.value && (!document.hidden || [...interests].some((one) => one.refused));

function dispatch(name: string, data: unknown): void {
  if (name === "end") throw new Refusal(401, data as { error: string });
  if (name === "nodes") peers.set(data as Peers);
  if (name === "hello") {
    if (trouble.value) refresh();
    failures = 0;
    trouble.set("");
  }
  for (const interest of interests) interest.on[name]?.(data as never);
}

async function read(controller: AbortController): Promise<void> {
  const expectMore = () => {
    controller.signal.throwIfAborted();
    clearTimeout(timer);
    timer = setTimeout(() => controller.abort(), SILENCE_MS);
  };
  expectMore();
  const query = new Set([...interests].map((one) => withQuery("", one.query()).slice(1)));
  const response = await fetch(`./v1/stream?${[...query].join("&")}`, { signal: controller.signal, cache: "no-store" });
  if (!response.ok || !response.body) throw new Refusal(response.status, await response.json());
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let name = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    expectMore();
    const lines = (rest + piece.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      if (line.startsWith("event:")) name = line.slice(6).trim();
      if (line.startsWith("data:")) dispatch(name, JSON.parse(line.slice(5)));
    }
  }
}

function onRefusal({ status, message }: Refusal): void {
  const culprit = [...interests].find((one) => one.refused);
  if (status === 401) {
    endSession(message);
  } else if (status < 500 && culprit) {
    interests.delete(culprit);
    culprit.refused?.(message);
    reopen();
  } else {
    trouble.set(`Node ${session.value?.node} sends no updates: ${message}.`);
    reopen(SILENCE_MS);
  }
}

async function open(): Promise<void> {
  if (!needed()) return;
  const controller = (current = new AbortController());
  const problem = await read(controller).catch((thrown: unknown) => thrown);
  if (controller !== current) return;
  for (const interest of interests) interest.broken?.();
  if (problem instanceof Refusal) return onRefusal(problem);
  // One break may be a proxy's timeout. The person is told after two, and moved after three.
  failures += 1;
  if (failures >= 2) trouble.set(`Node ${session.value?.node} does not answer.`);
  if (failures >= 3) void failOver(() => failures > 0);
  reopen(failures === 1 ? 200 : RETRY_MS);
}

generation.listen(reopen);
session.listen(reopen);
document.addEventListener("visibilitychange", () => {
  if (!current || !needed()) reopen();
});
