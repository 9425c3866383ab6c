// Single requests to the API. Paths are taken relative to the page, so that a proxy may put a prefix before them.
import { decode } from "../route";
import { Store } from "../store";

export class Refusal extends Error {
  /** `status` is 0 if there was no answer. `body` stays as the hub sent it, even if `message` words it differently. */
  constructor(
    readonly status: number,
    readonly body: { error?: string; code?: string; version?: number },
    message = body.error ?? `The node answered with status ${status}.`,
  ) {
    super(message);
  }
}

/** Nobody knows whether the request was carried out. The console never repeats such a request by itself. */
export class UnknownOutcome extends Refusal {}

/** The request named a revision that is not the current one, so it changed nothing. Revision 0 asks for a new name. */
export class Conflict extends Refusal {}

export const messageOf = (problem: unknown) => (problem instanceof Error ? problem.message : String(problem));

const UNKNOWN = "What you asked for may have been done or not. Check that before you try again.";

/** Words what the API says to programs for a person, who knows no revisions and sends no PUT. */
function refusalOf(method: string, path: string, status: number, body: Refusal["body"]): Refusal {
  const { error = "" } = body;
  // An error without a text is a proxy's, which may have passed the request on.
  if (method !== "GET" && status >= 500 && (!error || /(outcome|done|effect) is not known/.test(error)))
    return new UnknownOutcome(status, body, `The answer was lost on its way. ${UNKNOWN}`);
  if (status === 409 && /\b(another|its|that) revision\b/.test(error)) {
    const name = method === "PUT" && /^\/v1\/\w+\/([^?]+)\?revision=0(&|$)/.exec(path)?.[1];
    const text = name
      ? `${decode(name)} exists already. Choose another name.`
      : "Nothing was done, because somebody has changed this since you opened it. Cancel, and open it again.";
    return new Conflict(status, body, text);
  }
  return new Refusal(status, body, error ? withoutApiAdvice(error) : undefined);
}

export const withoutApiAdvice = (error: string) => error.replace(/; (a )?PUT [^;]*$/, "");

/** The answer as it came, for JSON whose large numbers must not be rounded. A `body` may be such a text, or a Blob. */
export async function requestText(method: string, path: string, body?: object | string): Promise<string> {
  let response;
  try {
    const signal = AbortSignal.timeout(30_000);
    const text = typeof body === "string" || body instanceof Blob ? body : JSON.stringify(body);
    response = await fetch(`.${path}`, { method, signal, body: text, cache: "no-store" });
    if (response.ok) return await response.text();
  } catch {
    const error = "The node did not answer.";
    throw method === "GET" ? new Refusal(0, { error }) : new UnknownOutcome(0, { error }, `${error} ${UNKNOWN}`);
  }
  throw refusalOf(method, path, response.status, await response.json().catch(() => ({})));
}

export const request = async <T>(method: string, path: string, body?: object | string): Promise<T> =>
  JSON.parse(await requestText(method, path, body));

/** Rises whenever what is shown has to be read again. */
export const generation = new Store(0);

export const refresh = () => generation.set(generation.value + 1);

/** Whether the last change is still under way, or has ended with an unknown outcome. */
export const unanswered = new Store(false);

/** A change that no view shows, such as a publish. */
export async function unseenChange<T>(method: string, path: string, body?: object | string): Promise<T> {
  unanswered.set(true);
  try {
    const answer = await request<T>(method, path, body);
    unanswered.set(false);
    return answer;
  } catch (problem) {
    unanswered.set(problem instanceof UnknownOutcome);
    throw problem;
  }
}

/** A request after which the views show its effect at once. */
export const change = <T>(method: string, path: string, body?: object | string) =>
  unseenChange<T>(method, path, body).finally(refresh);
