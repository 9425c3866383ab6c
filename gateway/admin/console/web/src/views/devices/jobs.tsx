// Jobs for a fleet (docs/devices/commands.md).
import { useWatch } from "../../hub/hooks";
import { type Refusal, change, request } from "../../hub/request";
import { may } from "../../hub/session";
import { type Query, decode, goOn, here, useRoute } from "../../route";
import { count, duration, number, words } from "../../text/format";
import type { Field, Question } from "../../ui";
import { Action, Card, Facts, Loaded, Name, Notice, Table, Time, View } from "../../ui";
import { alarming, listOf, numberOf } from "../../ui";
import { ORDER_FIELDS, expiryField, jobLink, jsonText, stateOf, withPayload } from "./commands";
import { nameIn } from "./forms";
import { JobDevices, STATES } from "./job_devices";
import { type Product, pathOf } from "./model";
import { type Tags, TAGS, conditionsIn, tagValuesIn, tagsOf } from "./tags";

type Search = Query;

type Job = Record<"name" | "state" | "product" | "command", string> &
  Record<"stage" | "rate" | "expiry_s" | "stage_wait_s" | "failures_percent_max" | "created_ms", number> & {
    reason?: string;
    tags?: Tags;
    search?: Search;
    stay_open?: boolean;
    offline?: { count: number; complete: boolean };
    payload?: unknown;
    stages: number[];
    devices: Record<"all" | (typeof STATES)[number], number>;
  };

interface Plan {
  product: string;
  tags: Tags;
  search?: Search;
  stay_open?: boolean;
  stages: number[];
  command?: string;
}

const FIRMWARE_FIELDS: Field[] = [
  { name: "url", label: "Address of the file", example: "https://…", required: true, trim: true },
  { name: "sha256", label: "SHA-256", example: "64 hexadecimal digits", required: true, trim: true },
  { name: "signature", label: "Signature", example: "as the devices check it", required: true, trim: true },
  { name: "version", label: "Version", example: "2.1", trim: true },
  { name: "size", label: "Size in bytes", type: "number" },
];

const NUMBER_FIELDS: Field[] = [
  { name: "stage_wait_s", label: "Seconds that a device may be silent", type: "number", example: "300" },
  { name: "failures_percent_max", label: "Stop above % of failures", type: "number", example: "10" },
  { name: "answers_min", label: "Answers before that counts", type: "number", example: "10" },
  { name: "rate", label: "Commands a second", type: "number", example: "100" },
  expiryField("604800"),
];

const REPORTED: Field = { name: "reported", label: "Only those that report", example: "firmware<2.1" };

const STAY_OPEN: Field = {
  name: "later",
  label: "Devices that match later",
  options: [
    ["", "Leave them out"],
    ["take", "Take them too, until the job is closed"],
  ],
};

async function refuseTakenName(path: string, name: string) {
  const job = await request<Job>("GET", path).catch((problem: Refusal) => {
    if (problem.status !== 404) throw problem;
  });
  if (job) throw new Error(`The job ${name} exists already, and is ${job.state}. Choose another name.`);
}

/** From the parameters of GET /v1/devices to the search of a job, which has its own product and takes no disabled device. */
function searchFor(query: Query): Search {
  const given = Object.entries(query).filter(([, value]) => [value].flat().some(Boolean));
  return Object.fromEntries(given.filter(([key]) => key !== "product" && key !== "enabled"));
}

const searchText = (search: Search = {}) =>
  Object.entries(search)
    .map(([key, value]) => `${words(key)}: ${[value].flat().join(", ")}`)
    .join("; ");

/** Checks the job and counts its devices. */
async function askToStart(name: string, plan: Plan, payload?: string): Promise<Question> {
  const path = `/v1/jobs/${pathOf([name])}`;
  const text = withPayload(plan, payload);
  const { devices } = await request<{ devices: number }>("POST", `${path}/preview`, text);
  await refuseTakenName(path, name);
  if (!devices && !plan.stay_open)
    throw new Error(`No enabled device of ${plan.product} matches, so there would be no job.`);
  return {
    title: `Start ${name} for ${count(devices, "device")}?`,
    submit: "Start",
    body: (
      <Facts
        of={{
          Product: plan.product,
          Devices: [tagsOf(plan), searchText(plan.search)].filter(Boolean).join("; ") || "All",
          "Stays open": plan.stay_open && "For devices that match later, until it is closed",
          Command: plan.command ?? "firmware",
          Stages: `${plan.stages.join(" %, ")} %`,
        }}
      />
    ),
    async run() {
      const job = await change<Job>("PUT", path, text);
      goOn(`#/jobs/${name}`);
      return `The job is ${job.state}, with ${count(job.devices.all, "device")}.`;
    },
  };
}

export async function startJob(isFirmware: boolean, search?: Query): Promise<Question> {
  const all = await request<{ products: Product[] }>("GET", "/v1/products");
  const options = all.products
    .filter((one) => one.commands && (search?.product ?? one.name) === one.name)
    .map(({ name }): [string, string] => [name, name]);
  const title = isFirmware ? "Update firmware" : "New job";
  if (!options.length) {
    const lacking = search?.product ? `The product ${search.product} has no commands` : "No product has commands";
    return { title, body: `${lacking}. Edit the product, and turn them on.` };
  }
  if (search?.enabled === "false") return { title, body: "A job takes no disabled devices." };
  const hint = `${TAGS.hint} A device needs every tag, and one of the values of a tag that is repeated.`;
  return {
    title,
    submit: "Continue",
    wide: true,
    fields: [
      { name: "name", label: "Name", required: true },
      { name: "product", label: "Product", options },
      ...(search ? [] : [{ ...TAGS, label: "Only with these tags", hint }, REPORTED]),
      STAY_OPEN,
      ...(isFirmware ? FIRMWARE_FIELDS : ORDER_FIELDS),
      {
        name: "stages",
        label: "Stages, in % of the devices",
        value: isFirmware ? "1, 10, 100" : "100",
        required: true,
      },
      ...NUMBER_FIELDS,
    ],
    async run(values) {
      const { product = "", command, payload, tags, stages, url, version, sha256, size, signature } = values;
      const chosen = searchFor(search ?? { reported: conditionsIn(values.reported) });
      const plan = {
        product,
        tags: tagValuesIn(tags),
        search: chosen,
        stay_open: values.later === "take",
        stages: listOf(stages).map(Number),
        ...(isFirmware ? { firmware: { url, version, sha256, size: numberOf(size), signature } } : { command }),
        ...Object.fromEntries(NUMBER_FIELDS.map((field) => [field.name, numberOf(values[field.name])])),
      };
      return askToStart(nameIn(values), plan, payload);
    },
  };
}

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
