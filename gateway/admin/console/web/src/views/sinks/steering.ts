// Retrying, pausing and resuming a sink. Somebody else may have done that while the question was open.
import { change } from "../../hub/request";
import { encode } from "../../route";
import type { Question } from "../../ui";

/** Returns whether the request has changed anything. */
const steer = async (id: string, verb: string) =>
  (await change<{ changed?: boolean }>("POST", `/v1/sinks/${encode(id)}/${verb}`)).changed !== false;

export const retry = (id: string): Question => ({
  title: `Retry ${id} now?`,
  body: "What waits for its next attempt is tried at once, even if the receiver has asked for a pause.",
  run: () => steer(id, "retry").then(() => "The sink tries again."),
});

export const pause = (id: string): Question => ({
  title: `Pause ${id}?`,
  body: "It delivers nothing until you resume it. What the rules make for it waits, as far as its outbox has room.",
  run: async () => ((await steer(id, "pause")) ? "The sink is paused." : "The sink was paused already."),
});

/** Without a `kind` the sink is deleted, and only its pause is left. */
export const resume = ({ id, kind }: { id: string; kind: string }): Question => ({
  title: `Resume ${id}?`,
  body: kind
    ? "It delivers again, and begins with what has waited."
    : "The rules no longer have this sink, so it delivers nothing. A new sink with its name will not be paused.",
  run: async () => ((await steer(id, "resume")) ? "The pause has ended." : "The sink was not paused."),
});
