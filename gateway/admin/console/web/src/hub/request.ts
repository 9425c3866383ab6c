// Single requests to the API. Paths are taken relative to the page, so that a proxy may put a prefix before them.
import { Store } from "../store";

export class Refusal extends Error {
  /** `status` is 0 if there was no answer. */
  constructor(
    readonly status: number,
    readonly body: { error?: string; code?: string; version?: number },
  ) {
    super(body.error ?? `The node answered with status ${status}.`);
  }
}

export const messageOf = (problem: unknown) => (problem instanceof Error ? problem.message : String(problem));

/** The answer as it came, for JSON whose large numbers must not be rounded. A `body` may be such a text, too. */
export async function requestText(method: string, path: string, body?: object | string): Promise<string> {
  let response;
  try {
    const signal = AbortSignal.timeout(30_000);
    const text = typeof body === "string" ? body : JSON.stringify(body);
    response = await fetch(`.${path}`, { method, signal, body: text, cache: "no-store" });
  } catch {
    const outcome = method === "GET" ? "" : " What you asked for may have been done or not.";
    throw new Refusal(0, { error: `The node did not answer.${outcome}` });
  }
  if (!response.ok) throw new Refusal(response.status, await response.json().catch(() => ({})));
  return response.text();
}

export const request = async <T>(method: string, path: string, body?: object | string): Promise<T> =>
  JSON.parse(await requestText(method, path, body));

/** Rises whenever what is shown has to be read again. */
export const generation = new Store(0);

export const refresh = () => generation.set(generation.value + 1);

/** A request after which the views show its effect at once. */
export const change = <T>(method: string, path: string, body?: object | string) =>
  request<T>(method, path, body).finally(refresh);
