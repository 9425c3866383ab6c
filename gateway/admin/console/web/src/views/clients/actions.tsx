// What an operator can do to one client. `path` is the client's in the API.
import type { Page } from "../../hub/hooks";
import { change } from "../../hub/request";
import { count } from "../../text/format";
import { type Question, Name } from "../../ui";

/** `path` may also be that of a device, all of whose connections are then closed. */
export const disconnect = (path: string, name: string, verb = "Disconnect"): Question => ({
  title: `${verb} ${name}?`,
  body: "It may connect again at once. A ban keeps it out.",
  async run() {
    const { kicked, missing_nodes } = await change<{ kicked: boolean } & Page>("POST", `${path}/kick`);
    const gap = missing_nodes ? ` Node ${missing_nodes.join(", ")} did not answer, and may still have one.` : "";
    return (kicked ? "The connection is closed." : "No connection was found.") + gap;
  },
});

export const endSession = (path: string, messages: number): Question => ({
  title: "End this session?",
  body: `Its subscriptions and ${count(messages, "message")} in its inbox are deleted, and its connection is closed. This cannot be undone.`,
  run: () =>
    change<{ messages: number }>("DELETE", `${path}/session`).then(
      (ended) => `The session has ended, with ${count(ended.messages, "message")}.`,
    ),
});

export const clearInbox = (path: string, messages: number): Question => ({
  title: "Clear this inbox?",
  body: `It holds ${count(messages, "message")}. The client will never get those that were not sent yet.`,
  async run() {
    const { cleared, left } = await change<{ cleared: number; left: number }>("DELETE", `${path}/inbox`);
    return `Cleared ${count(cleared, "message")}, and left ${left}.`;
  },
});

export const unsubscribe = (path: string, { filter, handle }: { filter: string; handle: string }): Question => ({
  title: "End this subscription?",
  body: (
    <p>
      The client gets nothing more by <Name of={filter} />, and is not told so.
    </p>
  ),
  run: () => change("DELETE", `${path}/subscriptions/${handle}`).then(() => "The subscription has ended."),
});
