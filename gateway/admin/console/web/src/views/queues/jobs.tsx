import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { number } from "../../text/format";
import { type Question, Action, Badge, Card, Loaded, Table, Time, alarming } from "../../ui";
import { type Queue, mayOn, pathOf } from "./model";

const TONES = { running: "plain", target_full: "warn", done: "good", cancelled: "plain" } as const;

interface Job {
  id: string;
  kind: "rewind" | "redrive" | "drop";
  state: keyof typeof TONES;
  started_at_ms: number;
  total: number;
  seen: number;
  done: number;
  skipped: number;
  delivered?: number;
  filtered?: number;
  parked_again?: number;
  discard_filtered?: boolean;
  to?: string;
  consumer?: string;
}

const cancel = (path: string): Question => ({
  title: "Stop this job?",
  body: "What it has done stays done.",
  run: () =>
    change<Job>("DELETE", path).then(({ state }) =>
      state === "done" ? "The job was done already." : "The job is stopped.",
    ),
});

function titleOf({ kind, to, consumer }: Job): string {
  if (kind === "drop") return "Delete a message";
  if (kind === "rewind") return consumer ? `Rewind for ${consumer}` : "Rewind";
  return to ? `Move to ${to}` : "Send back";
}

function resultOf({ kind, done, delivered, filtered = 0, parked_again = 0, discard_filtered }: Job): string {
  if (delivered === undefined) return `${number(done)} ${kind === "drop" ? "deleted" : "moved"}`;
  const fate = discard_filtered ? "discarded" : "filtered out and still parked";
  return `${number(delivered)} delivered, ${number(filtered)} ${fate}, ${number(parked_again)} parked again`;
}

export function Jobs({ queue }: { queue: Queue }) {
  const path = `${pathOf(queue.name)}/jobs`;
  return (
    <Card title="Jobs">
      <Loaded from={useWatch<{ jobs: Job[] }>(path)}>
        {({ jobs }) => (
          <Table
            rows={[...jobs].reverse()}
            id={(job) => job.id}
            empty="Rewinding, sending back and deleting a message run as jobs. The last ten are listed here."
            columns={[
              ["Job", titleOf, "wide"],
              ["State", (job) => <Badge tone={TONES[job.state]}>{job.state.replace("_", " ")}</Badge>],
              ["Started", (job) => <Time ms={job.started_at_ms} />],
              ["Looked at", (job) => `${number(job.seen)} of ${number(job.total)}`, "number"],
              ["Result", resultOf, "wide"],
              ["Skipped", (job) => alarming(job.skipped), "number"],
              mayOn(queue, "manage") && [
                "Actions",
                (job) =>
                  ["running", "target_full"].includes(job.state) && (
                    <Action label="Stop" look="danger" ask={() => cancel(`${path}/${job.id}`)} />
                  ),
                "buttons",
              ],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
