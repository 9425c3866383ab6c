// The form that starts a job for a fleet, and uploads its file (docs/devices/commands.md).
import { Refusal, change, request } from "../../hub/request";
import { ownScope } from "../../hub/session";
import { type Query, goOn } from "../../route";
import { count, words } from "../../text/format";
import { type Field, type Question, Facts, listOf, numberOf } from "../../ui";
import { ORDER_FIELDS, expiryField, withPayload } from "./commands";
import { nameIn } from "./forms";
import { type Product, pathOf } from "./model";
import { type Tags, TAGS, conditionsIn, tagValuesIn, tagsOf } from "./tags";
import { type Expected, Upload, filePath } from "./upload";

type Search = Query;

interface Job {
  state: string;
  devices: { all: number };
  warning?: string;
}

interface Plan {
  product: string;
  tags: Tags;
  search?: Search;
  stay_open?: boolean;
  stages: number[];
  command?: string;
  file?: string;
  firmware?: Expected;
}

const ELSEWHERE = "Only for a file that the hub does not store.";

const FILE_FIELD: Field = {
  name: "file",
  label: "Name of the file in the hub",
  hint: "It renames the file to upload, or else names a stored one.",
  trim: true,
};

const FIRMWARE_FIELDS: Field[] = [
  { name: "url", label: "Address of the file", example: "https://…", hint: ELSEWHERE, trim: true },
  { name: "sha256", label: "SHA-256", example: "64 hexadecimal digits", hint: ELSEWHERE, trim: true },
  { name: "md5", label: "MD5, for Tencent's devices", example: "32 hexadecimal digits", hint: ELSEWHERE, trim: true },
  { name: "signature", label: "Signature", example: "as the devices check it", trim: true },
  { name: "version", label: "Version", example: "2.1", trim: true },
  { name: "size", label: "Size in bytes", type: "number", hint: ELSEWHERE },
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

export const searchText = (search: Search = {}) =>
  Object.entries(search)
    .map(([key, value]) => `${words(key)}: ${[value].flat().join(", ")}`)
    .join("; ");

/** Checks the job and counts its devices. */
async function askToStart(name: string, plan: Plan, upload: Upload, payload?: string): Promise<Question> {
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
          File: plan.file,
          Stages: `${plan.stages.join(" %, ")} %`,
        }}
      />
    ),
    parts: upload.chosen && upload.part,
    async run() {
      const file = plan.file ?? "";
      const isNewFile = upload.chosen && (await upload.run(file, plan.firmware));
      const job = await change<Job>("PUT", path, text).catch(async (problem: unknown) => {
        // Only the hub knows the file's MD5, so it may find a wrong one after the upload.
        if (isNewFile && problem instanceof Refusal && problem.status === 400)
          await change("DELETE", filePath(file)).catch(() => (problem.message += ` The file ${file} is still stored.`));
        throw problem;
      });
      goOn(`#/jobs/${name}`);
      const title = `The job is ${job.state}, with ${count(job.devices.all, "device")}.`;
      return job.warning ? { title, body: `Note that ${job.warning}.` } : title;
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
  const upload = new Upload();
  return {
    title,
    submit: "Continue",
    wide: true,
    parts: upload.chooser("File to upload"),
    fields: [
      FILE_FIELD,
      { name: "name", label: "Name", required: true, value: ownScope()?.name_prefix },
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
      const { product = "", command, payload, tags, stages, url, version, sha256, md5, size, signature } = values;
      const chosen = searchFor(search ?? { reported: conditionsIn(values.reported) });
      const plan = {
        product,
        file: values.file ?? upload.name,
        tags: tagValuesIn(tags),
        search: chosen,
        stay_open: values.later === "take",
        stages: listOf(stages).map(Number),
        ...(isFirmware ? { firmware: { url, version, sha256, md5, size: numberOf(size), signature } } : { command }),
        ...Object.fromEntries(NUMBER_FIELDS.map((field) => [field.name, numberOf(values[field.name])])),
      };
      return askToStart(nameIn(values), plan, upload, payload);
    },
  };
}
