// Erasing one device, or all that a search finds, and what the hub could not reach.
import { change, messageOf, refresh } from "../../hub/request";
import type { Query } from "../../route";
import { count, time, words } from "../../text/format";
import { type Question, Name, Table } from "../../ui";
import { countOf, pagesOf } from "./search";

interface Erased {
  erased: number;
  failures: { key: string; error: string }[];
  due_ms?: number;
  not_reached: { what: string; name?: string; until: string; ends_ms?: number }[];
}

const EFFECT =
  "This removes the record, shadows, commands, sessions, retained messages, history and rule state, and revokes " +
  "the certificates that the hub has issued. It cannot be undone.";

function report(pages: Erased[]): Question {
  const erased = pages.reduce((sum, page) => sum + page.erased, 0);
  const failures = pages.flatMap((page) => page.failures);
  const dueMs = Math.max(0, ...pages.map((page) => page.due_ms ?? 0));
  const left = new Map(pages.flatMap((page) => page.not_reached).map((one) => [[one.what, one.name].join(), one]));
  return {
    title: `${count(erased, "device")} erased${failures.length ? `, ${failures.length} failed` : ""}`,
    wide: true,
    body: (
      <>
        {dueMs > 0 && <p>The nodes begin to remove the bytes from their files at {time(dueMs)}.</p>}
        {failures.length > 0 && (
          <Table
            rows={failures}
            empty=""
            columns={[
              ["Device", ({ key }) => <Name of={key} />, "wide"],
              ["Why it failed", ({ error }) => error, "wide"],
            ]}
          />
        )}
        <Table
          rows={[...left.values()]}
          empty=""
          columns={[
            ["Not reached", ({ what, name }) => `${words(what)} ${name ?? ""}`],
            ["When that ends", ({ until, ends_ms }) => (ends_ms ? `${until} (${time(ends_ms)})` : until), "wide"],
          ]}
        />
      </>
    ),
  };
}

export const eraseOne = (path: string, title: string): Question => ({
  title: `Erase ${title}?`,
  body: EFFECT,
  run: async () => report([await change<Erased>("POST", `${path}/erase`)]),
});

export async function eraseAll(search: Query): Promise<Question> {
  const all = await countOf(search);
  if (!all) return { title: "No device matches any more" };
  return {
    title: `Erase ${count(all, "device")}?`,
    submit: "Erase",
    body: `These are all that match, on every page. ${EFFECT}`,
    fields: [{ name: "sure", label: `Type ${all} to confirm`, required: true }],
    async run({ sure }) {
      if (sure?.trim() !== String(all)) throw new Error(`Type ${all}, the number of devices.`);
      const now = await countOf(search);
      if (now > all) throw new Error(`Nothing was done, because ${count(now, "device")} match by now. Begin again.`);
      const pages: Erased[] = [];
      try {
        for await (const page of pagesOf<Erased>("POST", "/v1/devices/erase", { ...search, all: "true" }, {})) {
          pages.push(page);
        }
      } catch (cause) {
        throw new Error(`It has not finished: ${report(pages).title} so far. ${messageOf(cause)}`, { cause });
      } finally {
        refresh();
      }
      return report(pages);
    },
  };
}
