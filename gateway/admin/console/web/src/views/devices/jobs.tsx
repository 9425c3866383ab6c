// Jobs for a fleet (docs/devices/commands.md).
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { type Query, decode, goOn, here, useRoute } from "../../route";
import { count, duration, number, words } from "../../text/format";
import { Action, Card, Facts, Loaded, Name, Notice, Table, Time, View, alarming } from "../../ui";
import { jobLink, jsonText, stateOf } from "./commands";
import { JobDevices, STATES } from "./job_devices";
import { searchText, startJob } from "./job_form";
import { pathOf } from "./model";
import { type Tags, tagsOf } from "./tags";

type Job = Record<"name" | "state" | "product" | "command", string> &
  Record<"stage" | "rate" | "expiry_s" | "stage_wait_s" | "failures_percent_max" | "created_ms", number> & {
    reason?: string;
    file?: string;
    tags?: Tags;
    search?: Query;
    stay_open?: boolean;
    offline?: { count: number; complete: boolean };
    payload?: unknown;
    stages: number[];
    devices: Record<"all" | (typeof STATES)[number], number>;
  };

function Steering({ path, job: { state, stay_open } }: { path: string; job: Job }) {
  const button = (label: string, body: string, look?: "danger") => {
    const verb = label.split(" ")[0] ?? "";
    async function run() {
      if (verb !== "Delete") return `The job is ${(await change<Job>("POST", `${path}/${verb.toLowerCase()}`)).state}.`;
      await change("DELETE", path);
      goOn("#/jobs");
      return "The job is deleted.";
    }
    return <Action label={label} look={look} ask={() => ({ title: `${verb} this job?`, body, run })} />;
  };
  return (
    <>
      {state === "running" && button("Pause", "It sends no more, and holds back what no device has got yet.")}
      {stay_open && button("Close job", "It takes no further devices, and finishes when those that it has are done.")}
      {state === "stopped" && button("Resume", "The failures so far will not stop it again.")}
      {state === "finished" || state === "cancelled"
        ? button("Delete", "The outcomes of its devices are forgotten.", "danger")
        : button("Cancel job", "Its open commands are cancelled, and it cannot be resumed.", "danger")}
    </>
  );
}

function progressOf({ devices: { all, queued, pending, silent } }: Job) {
  const ended = all - queued - pending - (silent ?? 0);
  return (
    <div class="usage">
      {number(ended)} of {number(all)} ended
      <meter aria-label="Progress" value={ended} max={all} />
    </div>
  );
}

function OneJob({ name }: { name: string }) {
  const path = `/v1/jobs/${pathOf([name])}`;
  const answer = useWatch<Job>(`${path}?presence=true`);
  return (
    <View
      title={name}
      parent={["Jobs", "#/jobs"]}
      actions={answer.data && may("devices") && <Steering path={path} job={answer.data} />}
    >
      <Loaded from={answer}>
        {(job) => (
          <>
            <Notice tone="warn">{job.reason && `The job is ${job.state}: ${job.reason}.`}</Notice>
            <Facts
              look="tiles"
              of={Object.fromEntries(STATES.map((state) => [words(state), job.devices[state] ?? 0]))}
            />
            <Card>
              <Facts
                of={{
                  State: stateOf(job),
                  Progress: progressOf(job),
                  Stage: `${job.stage} of ${job.stages.length} (${job.stages.join(" %, ")} %)`,
                  Product: <Name of={job.product} to={`#/products/${job.product}`} />,
                  Tags: tagsOf(job),
                  Search: searchText(job.search),
                  "Stays open": job.stay_open && "For devices that match later",
                  "Offline and waited for": job.offline && (
                    <a href={here({ state: "offline", after: "" })}>
                      {job.offline.complete ? "" : "at least "}
                      {count(job.offline.count, "device")}
                    </a>
                  ),
                  Command: job.command,
                  File: job.file && <Name of={job.file} to={`#/files/${job.file}`} />,
                  Payload: jsonText(job.payload, 4000),
                  Started: <Time ms={job.created_ms} />,
                  Rate: `${number(job.rate)} a second`,
                  "A device is silent after": duration(job.stage_wait_s),
                  "Commands expire after": duration(job.expiry_s),
                  "Stops above": `${job.failures_percent_max} % of failures`,
                }}
              />
            </Card>
            <JobDevices path={path} />
          </>
        )}
      </Loaded>
    </View>
  );
}

export function Jobs() {
  const [, name] = useRoute().parts;
  const list = useWatch<{ jobs: Job[] }>(!name && "/v1/jobs");
  if (name) return <OneJob name={decode(name)} />;
  return (
    <View
      title="Jobs"
      actions={
        may("devices") && (
          <>
            <Action label="Update firmware" ask={() => startJob(true)} />
            <Action label="New job" look="primary" ask={() => startJob(false)} />
          </>
        )
      }
    >
      <Card>
        <Loaded from={list}>
          {({ jobs }) => (
            <Table
              rows={jobs}
              id={(job) => job.name}
              empty="A job sends a command or firmware to the devices of a product, in stages. There is none yet."
              columns={[
                ["Job", (job) => jobLink(job.name), "wide"],
                ["State", stateOf],
                ["Product", (job) => job.product],
                ["Command", (job) => job.command],
                ["Stage", (job) => `${job.stage} of ${job.stages.length}`],
                ["Progress", progressOf],
                [
                  "Failed",
                  ({ devices }) => alarming(devices.failed + devices.timed_out + (devices.silent ?? 0), "bad"),
                  "number",
                ],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </View>
  );
}
