// The devices of one job, by their states.
import { useWatch } from "../../hub/hooks";
import { type Query, go, here, useRoute, withQuery } from "../../route";
import { words } from "../../text/format";
import { Card, Input, Loaded, Name, Pager, Table } from "../../ui";
import { jsonText, stateOf } from "./commands";
import { namesOf, pathOf } from "./model";

export const STATES = [
  "queued",
  "pending",
  "silent",
  "succeeded",
  "failed",
  "timed_out",
  "expired",
  "cancelled",
] as const;

const FILTERS: Record<string, Query> = { any: {}, offline: { state: "waiting", offline: "true" } };

export function JobDevices({ path }: { path: string }) {
  const { state = "failed", after } = useRoute().query;
  const list = useWatch<{ devices: { device: string; state: string; result?: unknown; online?: boolean }[] }>(
    withQuery(`${path}/devices`, { ...(FILTERS[state] ?? { state }), presence: "true", after }),
  );
  return (
    <Card title="Devices">
      <form class="inline">
        <Input
          name=""
          label="In the state"
          options={["any", "offline", ...STATES].map((one) => [one, words(one)])}
          value={state}
          onInput={(chosen) => go(here({ state: chosen, after: "" }))}
        />
      </form>
      <Loaded from={list}>
        {({ devices, next }) => (
          <Table
            rows={devices}
            id={(one) => one.device}
            empty={next || after ? "There is none on this page." : "No device is in this state."}
            columns={[
              ["Device", ({ device }) => <Name of={device} to={`#/devices/${pathOf(namesOf(device))}`} />, "wide"],
              ["State", stateOf],
              ["Connection", (one) => (one.online ? "online" : "offline")],
              ["Result", (one) => jsonText(one.result), "wide"],
            ]}
          />
        )}
      </Loaded>
      <Pager next={list.data?.next} />
    </Card>
  );
}
