import { change } from "../../hub/request";
import { ownScope } from "../../hub/session";
import { goOn, withQuery } from "../../route";
import { type Question, numberOf } from "../../ui";

export const startTrace = (clientId?: string): Question => ({
  title: "Start a trace",
  body:
    "The hub records each step of the messages that match from now on. " +
    (ownScope() ? "Name the client id of one of your devices." : "Name a client, a topic filter or a sample."),
  submit: "Start",
  fields: [
    { name: "client", label: "Client id", value: clientId, trim: true },
    { name: "topic", label: "Topic filter", example: "plant/7/#", trim: true },
    { name: "one_in", label: "One message in", type: "number", example: "1" },
    {
      name: "for_s",
      label: "For",
      value: "600",
      options: [
        ["60", "A minute"],
        ["600", "Ten minutes"],
        ["3600", "An hour"],
      ],
    },
  ],
  async run({ client, topic, one_in, for_s }) {
    const { id } = await change<{ id: string }>("POST", "/v1/traces", {
      client,
      topic,
      one_in: numberOf(one_in),
      for_s: numberOf(for_s),
    });
    goOn(withQuery("#/trace", { trace: id }));
    return "The trace has started.";
  },
});
