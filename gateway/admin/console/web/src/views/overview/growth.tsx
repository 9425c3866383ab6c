// Splitting sets: the dialogs that plan and begin it, and how far it is.
import { change, request } from "../../hub/request";
import { bytes, count, duration, words } from "../../text/format";
import { type Question, Action, Notice } from "../../ui";

export const GROWTH = "/v1/cluster/grow";

export interface Growth {
  sets: number;
  growing: boolean;
  failed: boolean;
  summary: string;
  gave_up: string;
  left_bytes: number;
  left_s: number;
  blocked?: boolean;
}

interface Plan {
  splits: unknown[];
  bytes: number;
  seconds: number;
  warnings: string[];
}

async function planned(sets: number, bytes_per_s: number): Promise<Question> {
  const plan = await request<Plan>("GET", `${GROWTH}/plan?sets=${sets}&bytes_per_s=${bytes_per_s}`);
  return {
    title: `Grow to ${count(sets, "set")}?`,
    body: (
      <>
        <p>
          {count(plan.splits.length, "split")} will copy {bytes(plan.bytes)}, and should take {duration(plan.seconds)}.
          Clients stay connected. Sets never merge.
        </p>
        <Notice tone="warn">{plan.warnings.join("; ")}</Notice>
      </>
    ),
    submit: "Grow",
    run: () => change("POST", GROWTH, { sets, bytes_per_s }).then(() => "The hub grows."),
  };
}

const grow = (sets: number): Question => ({
  title: "Grow",
  fields: [
    { name: "sets", label: "Sets in all", type: "number", value: String(2 * sets), required: true },
    { name: "limit", label: "MiB a second", type: "number", value: "50", hint: "0 means no limit.", required: true },
  ],
  submit: "Plan",
  run: (values) => planned(Number(values.sets), Number(values.limit) * 1024 ** 2),
});

const stop = (): Question => ({
  title: "Stop growing?",
  body: "What it has done stays done.",
  run: () => change<{ done: string }>("POST", `${GROWTH}/cancel`).then(({ done }) => `${words(done)}.`),
});

export const GrowthButton = ({ growing, sets }: Growth) =>
  growing ? <Action label="Stop growing" look="danger" ask={stop} /> : <Action label="Grow" ask={() => grow(sets)} />;

export const Progress = (now: Growth) => (
  <>
    <Notice>
      {now.growing &&
        `${now.summary}. ${bytes(now.left_bytes)}${now.blocked ? "" : ` and about ${duration(now.left_s)}`} are left.`}
    </Notice>
    <Notice tone="warn">
      {(now.growing || now.failed) && now.gave_up && `The last try was given up: ${now.gave_up}.`}
    </Notice>
  </>
);
