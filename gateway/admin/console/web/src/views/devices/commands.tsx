// The commands of one device (docs/devices/commands.md), and what jobs share with them.
import { useWatch } from "../../hub/hooks";
import { change, requestText } from "../../hub/request";
import { useRoute, withQuery } from "../../route";
import { indented } from "../../text/format";
import { withText } from "../../text/json";
import type { Field, Question, Tone } from "../../ui";
import { Action, Badge, Block, Card, Loaded, Name, Pager, Table, Text, Time, jsonOf, numberOf } from "../../ui";

type Command = Record<"id" | "name" | "state", string> & {
  result?: unknown;
  job?: string;
  created_ms: number;
  ended_ms?: number;
};

const TONES: Record<string, Tone> = {
  succeeded: "good",
  finished: "good",
  failed: "bad",
  timed_out: "bad",
  expired: "warn",
  stopping: "warn",
  stopped: "warn",
  silent: "warn",
};

export const stateOf = ({ state }: { state: string }) => <Badge tone={TONES[state]}>{state.replace("_", " ")}</Badge>;

export const jsonText = (value: unknown, max = 260) =>
  value !== undefined && (
    <code>
      <Text of={JSON.stringify(value)} max={max} />
    </code>
  );

export const jobLink = (name?: string) => name && <Name of={name} to={`#/jobs/${name}`} />;

export const ORDER_FIELDS: Field[] = [
  { name: "command", label: "Command", example: "reboot", required: true, trim: true },
  { name: "payload", label: "Payload, as JSON", type: "lines", example: '{"delay_s": 5}' },
];

export const expiryField = (example: string): Field => ({
  name: "expiry_s",
  label: "Expires after seconds",
  type: "number",
  example,
});

/** The text of a request, in which the payload is as it was typed. */
export function withPayload(body: object, payload?: string): string {
  jsonOf("The payload", payload);
  return withText(JSON.stringify(body), ["payload"], payload);
}

/** With one id for the dialog, a device gets the command once even if an answer is lost and it is sent again. */
const call = (path: string, id = Date.now().toString(36) + Math.random().toString(36).slice(2, 9)): Question => ({
  title: "Call this device",
  body: "If it is away, it gets the command when it returns.",
  fields: [...ORDER_FIELDS, expiryField("3600")],
  run: ({ command, payload, expiry_s }) =>
    change<Command>("POST", path, withPayload({ id, name: command, expiry_s: numberOf(expiry_s) }, payload)).then(
      ({ name, state }) => `The command ${name} is ${state.replace("_", " ")}.`,
    ),
});

const cancel = (path: string): Question => ({
  title: "Cancel this command?",
  body: "A device that has got it already may still carry it out.",
  run: () => change("DELETE", path).then(() => "The command is cancelled."),
});

const details = async (path: string): Promise<Question> => ({
  title: "Command",
  body: <Block text={indented(await requestText("GET", path)) ?? ""} />,
});

/** `device` is its path in the API. */
export function Commands({ device }: { device: string }) {
  const path = `${device}/commands`;
  const list = useWatch<{ commands: Command[] }>(withQuery(path, { max: 1000, after: useRoute().query.after }));
  return (
    <Card title="Commands" actions={list.data && <Action label="Call" ask={() => call(path)} />}>
      <Loaded from={list}>
        {({ commands }) => (
          <Table
            rows={[...commands].sort((one, other) => other.created_ms - one.created_ms)}
            id={(one) => one.id}
            atOnce={10}
            empty="None is open, and none has ended within a day."
            columns={[
              [
                "Command",
                (one) => <Action label={one.name} look="link" ask={() => details(`${path}/${one.id}`)} />,
                "wide",
              ],
              ["State", stateOf],
              ["Called", (one) => <Time ms={one.created_ms} />],
              ["Ended", (one) => <Time ms={one.ended_ms} />],
              ["Result", (one) => jsonText(one.result), "wide"],
              commands.some((one) => one.job) && ["Job", (one) => jobLink(one.job), "wide"],
              [
                "Actions",
                (one) =>
                  !one.ended_ms && (
                    <Action label="Cancel command" look="danger" ask={() => cancel(`${path}/${one.id}`)} />
                  ),
                "buttons",
              ],
            ]}
          />
        )}
      </Loaded>
      <Pager next={list.data?.next} />
    </Card>
  );
}
