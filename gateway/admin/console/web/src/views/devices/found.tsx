// What can be done with all devices that a search finds.
import { may } from "../../hub/session";
import type { Query } from "../../route";
import { count } from "../../text/format";
import { type Question, Action, listOf } from "../../ui";
import { type Verb, Bulk } from "./bulk";
import { eraseAll } from "./erase";
import { startJob } from "./job_form";
import type { DevicePage, Listed } from "./model";
import { countOf, isByCertificate, pagesOf } from "./search";
import { TAGS, tagsIn, tagsOf } from "./tags";

const EFFECTS = {
  enable: "Their connections are accepted again.",
  disable: "Their connections are closed, and new ones are refused.",
  tag: "Their other tags stay as they are.",
  delete:
    "Their secrets, shadows and commands are deleted with them, and the certificates that the hub has issued to them are revoked. This cannot be undone.",
};

async function changeAll(verb: Verb, label: string, search: Query): Promise<Question> {
  const all = await countOf(search);
  if (!all) return { title: "No device matches any more" };
  const bulk = new Bulk(verb, search);
  const fields = {
    tag: [
      { ...TAGS, label: "Tags to set" },
      { name: "removed", label: "Tags to remove", example: "old, batch" },
    ],
    delete: [{ name: "sure", label: `Type ${all} to confirm`, required: true }],
    enable: [],
    disable: [],
  }[verb];
  return {
    title: `${label} ${count(all, "device")}?`,
    submit: label,
    body: `These are all that match, on every page. ${EFFECTS[verb]}`,
    parts: bulk.part,
    fields,
    async run({ tags, removed, sure }) {
      if (verb === "delete" && sure?.trim() !== String(all)) throw new Error(`Type ${all}, the number of devices.`);
      if (verb === "tag" && !tags && !removed) throw new Error("Name a tag to set or to remove.");
      const now = await countOf(search);
      if (now > all) throw new Error(`Nothing was done, because ${count(now, "device")} match by now. Begin again.`);
      const gone = Object.fromEntries(listOf(removed).map((name) => [name, null]));
      return bulk.run(verb === "tag" ? { tags: { ...gone, ...tagsIn(tags) } } : {});
    },
  };
}

/** A spreadsheet would run a cell that begins like a formula, and devices choose what they report. */
const cell = (text: string) => `"${text.replace(/^(?=[=+@\t\r]|-(?![\d.]+$))/, "'").replaceAll('"', '""')}"`;

function tableOf(devices: Listed[], withEnds: boolean): string[] {
  const dateOf = (ms?: number | null) => (ms ? new Date(ms).toJSON() : "");
  const paths = Object.keys(devices[0]?.matched ?? {});
  const rowOf = (one: Listed) => [
    one.product,
    one.name,
    one.enabled,
    tagsOf(one),
    one.online,
    dateOf(one.last_seen_ms),
    ...(withEnds ? [dateOf((one.certificate_ends_s ?? 0) * 1000)] : []),
    ...paths.map((path) => one.matched?.[path]),
  ];
  const textOf = (value: unknown) => (typeof value === "string" ? value : value == null ? "" : JSON.stringify(value));
  const more = withEnds ? ["certificate_ends", ...paths] : paths;
  return [["product", "name", "enabled", "tags", "online", "last_seen", ...more], ...devices.map(rowOf)].map(
    (row) => `${row.map((value) => cell(textOf(value))).join()}\r\n`,
  );
}

const exportAll = (search: Query): Question => ({
  title: "Export the devices that match",
  submit: "Export",
  body: "The file has no secrets or passwords.",
  fields: [
    {
      name: "format",
      label: "Format",
      options: [
        ["csv", "CSV, for a spreadsheet"],
        ["jsonl", "JSON Lines, as from causeway device list --json"],
      ],
    },
  ],
  async run({ format }) {
    const devices: Listed[] = [];
    let whole = true;
    for await (const page of pagesOf<DevicePage>("GET", "/v1/devices", { ...search, presence: "true", max: 1000 })) {
      devices.push(...page.devices);
      whole &&= !page.missing_nodes?.length;
    }
    const lines =
      format === "csv"
        ? ["\ufeff", ...tableOf(devices, isByCertificate(search))]
        : devices.map((one) => `${JSON.stringify(one)}\n`);
    const href = URL.createObjectURL(new Blob(lines));
    Object.assign(document.createElement("a"), { href, download: `devices.${format}` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    const gap = whole ? "" : " A node did not answer, so its devices count as offline.";
    return `${count(devices.length, "device")} exported.${gap}`;
  },
});

export function WithAllFound({ search }: { search: Query }) {
  const button = (verb: Verb, label: string, look?: "danger") => (
    <Action label={`${label} all`} look={look} ask={() => changeAll(verb, label, search)} />
  );
  return (
    <div class="actions" role="group" aria-label="With all that match">
      <Action label="Export" ask={() => exportAll(search)} />
      {may("devices") && (
        <>
          {button("tag", "Tag")}
          <Action label="Send a command" ask={() => startJob(false, search)} />
          <Action label="Update firmware" ask={() => startJob(true, search)} />
          {button("enable", "Enable")}
          {button("disable", "Disable", "danger")}
          {button("delete", "Delete", "danger")}
          {may("platform") && <Action label="Erase all" look="danger" ask={() => eraseAll(search)} />}
        </>
      )}
    </div>
  );
}
