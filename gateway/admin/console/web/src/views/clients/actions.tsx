// What an operator can do to one client. `path` is the client's in the API.
import { change } from "../../hub/request";
import { count } from "../../text/format";
import { type Question, Name, numberOf } from "../../ui";
import { BAN_FIELDS } from "./bans";

export const kick = (path: string): Question => ({
  title: "Kick this client?",
  body: "Its connection is closed. It may connect again at once.",
  async run() {
    const { kicked } = await change<{ kicked: boolean }>("POST", `${path}/kick`);
    return kicked ? "The client was kicked." : "No connection of this client was found.";
  },
});

export const ban = (path: string): Question => ({
  title: "Ban this client id?",
  body: "Its connection is closed, and new ones are refused.",
  fields: BAN_FIELDS,
  run: ({ for_s, reason }) =>
    change("POST", `${path}/ban`, { for_s: numberOf(for_s), reason }).then(() => "The ban is in force."),
});

export const endSession = (path: string, messages: number): Question => ({
  title: "End this session?",
  body: `Its subscriptions and ${count(messages, "message")} in its inbox are deleted, and its connection is closed. This cannot be undone.`,
  run: () => change("DELETE", `${path}/session`).then(() => "The session has ended."),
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
