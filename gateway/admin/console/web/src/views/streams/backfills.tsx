import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { type Question, Action, Loaded, Table, Time, alarming } from "../../ui";
import { streamLink } from "./model";

type Backfill = Record<"id" | "rule" | "stream" | "state", string> &
  Record<"offsets" | "passed" | "fired" | "failed" | "started_at_ms", number> & { reason?: string };

const PATH = "/v1/rules/backfills";

const stop = (id: string): Question => ({
  title: "Stop this backfill?",
  body: "What it has done stays done.",
  run: () =>
    change<Backfill>("DELETE", `${PATH}/${id}`).then(({ state }) =>
      state === "cancelled" ? "The backfill is stopped." : "The backfill had ended already.",
    ),
});

export function Backfills() {
  return (
    <Loaded from={useWatch<{ backfills: Backfill[] }>(PATH)}>
      {({ backfills }) => (
        <Table
          rows={backfills}
          id={(one) => one.id}
          empty="There is none yet. causeway rules backfill runs a rule for the records of a stream."
          columns={[
            ["Id", (one) => one.id],
            ["Rule", (one) => one.rule],
            ["Stream", (one) => streamLink(one.stream)],
            ["State", (one) => one.state.replace("_", " ") + (one.reason ? `: ${one.reason}` : ""), "wide"],
            ["Started", (one) => <Time ms={one.started_at_ms} />],
            ["Progress", (one) => `${one.offsets ? Math.floor((100 * one.passed) / one.offsets) : 100} %`, "number"],
            ["Fired", (one) => one.fired, "number"],
            ["Failed", (one) => alarming(one.failed), "number"],
            may("rules") && [
              "Actions",
              (one) =>
                ["running", "waiting", "paused"].includes(one.state) && (
                  <Action label="Stop" look="danger" ask={() => stop(one.id)} />
                ),
              "buttons",
            ],
          ]}
        />
      )}
    </Loaded>
  );
}
