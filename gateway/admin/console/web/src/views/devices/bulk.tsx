// Changing all devices that a search finds, a page in each request.
import { useEffect } from "preact/hooks";
import { messageOf, refresh } from "../../hub/request";
import type { Query } from "../../route";
import { Store, useStore } from "../../store";
import { count, number } from "../../text/format";
import { type Question, Notice, Table } from "../../ui";
import { deviceLink } from "../clients/model";
import { pagesOf } from "./search";

export type Verb = "enable" | "disable" | "tag" | "delete";

interface Changed {
  matched: number;
  changed: number;
  unchanged: number;
  failed: number;
  failures: { key: string; error: string }[];
}

const DONE = { enable: "enabled", disable: "disabled", tag: "tagged", delete: "deleted" };

/** Closing the dialog stops the work after the page that is under way. */
function Progress({ of }: { of: Bulk }) {
  const said = useStore(of.progress);
  useEffect(() => {
    of.stopped = false;
    return () => void (of.stopped = true);
  }, [of]);
  return <Notice>{said}</Notice>;
}

export class Bulk {
  readonly progress = new Store("");
  /** Belongs into the dialog. */
  readonly part = (<Progress of={this} />);
  stopped = false;

  constructor(
    readonly verb: Verb,
    readonly search: Query,
  ) {}

  private sentence({ changed, unchanged, failed }: Changed) {
    const others = [unchanged && `${number(unchanged)} needed no change`, failed && `${number(failed)} failed`];
    return `${[`${count(changed, "device")} ${DONE[this.verb]}`, ...others].filter(Boolean).join(", ")}.`;
  }

  /** Returns what was done, as a dialog if some devices failed. Throws if it did not get to the end. */
  async run(body: object = {}): Promise<string | Question> {
    const sum: Changed = { matched: 0, changed: 0, unchanged: 0, failed: 0, failures: [] };
    const query = { ...this.search, all: "true" };
    try {
      for await (const page of pagesOf<Changed>("POST", `/v1/devices/${this.verb}`, query, body)) {
        for (const key of ["matched", "changed", "unchanged", "failed"] as const) sum[key] += page[key];
        sum.failures = [...sum.failures, ...page.failures].slice(0, 100);
        this.progress.set(`So far: ${this.sentence(sum)}`);
        if (this.stopped && page.next) throw new Error("It was stopped.");
      }
    } catch (cause) {
      if (!sum.matched) throw cause;
      throw new Error(`It has not finished. ${this.sentence(sum)} ${messageOf(cause)}`, { cause });
    } finally {
      this.progress.set("");
      refresh();
    }
    if (!sum.failed) return this.sentence(sum);
    return {
      title: this.sentence(sum),
      wide: true,
      body: (
        <Table
          rows={sum.failures}
          empty=""
          columns={[
            ["Device", ({ key }) => deviceLink(key), "wide"],
            ["Why it failed", ({ error }) => error, "wide"],
          ]}
        />
      ),
    };
  }
}
