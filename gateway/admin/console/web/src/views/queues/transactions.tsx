import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { useRoute, withQuery } from "../../route";
import { count } from "../../text/format";
import { type Question, Action, Card, Loaded, Name, Pager, Table, Time } from "../../ui";
import { type Queue, mayOn, pathOf } from "./model";

interface Transaction {
  id: string;
  prepared_at_ms: number;
  check_at_ms: number;
  checks: number;
  messages: number;
  key: string;
}

const decide = (path: string, { id, messages }: Transaction, commit: boolean): Question => ({
  title: `${commit ? "Commit" : "Roll back"} ${id}?`,
  body: `This ${commit ? "delivers" : "drops"} ${count(messages, "message")}, whatever the producer decides later. It cannot be undone.`,
  run: () =>
    change("POST", `${path}/${encodeURIComponent(id)}/${commit ? "commit" : "rollback"}`).then(() =>
      commit ? "Committed." : "Rolled back.",
    ),
});

export function Transactions({ queue }: { queue: Queue }) {
  const path = `${pathOf(queue.name)}/transactions`;
  const list = useWatch<{ transactions: Transaction[] }>(withQuery(path, { after: useRoute().query.after }));
  return (
    <Card title="Transactions that wait for an answer">
      <Loaded from={list}>
        {({ transactions }) => (
          <Table
            rows={transactions}
            id={(one) => one.id}
            empty="No transaction is undecided."
            columns={[
              ["Transaction", (one) => <Name of={one.id} />, "wide"],
              ["Key", (one) => one.key],
              ["Prepared", (one) => <Time ms={one.prepared_at_ms} />],
              ["Next check-back", (one) => (one.check_at_ms ? <Time ms={one.check_at_ms} /> : "none is left")],
              ["Check-backs", (one) => one.checks, "number"],
              ["Messages", (one) => one.messages, "number"],
              mayOn(queue, "send") && [
                "Actions",
                (one) => (
                  <>
                    <Action label="Commit" ask={() => decide(path, one, true)} />
                    <Action label="Roll back" look="danger" ask={() => decide(path, one, false)} />
                  </>
                ),
                "buttons",
              ],
            ]}
          />
        )}
      </Loaded>
      <Pager next={list.data?.next} />
    </Card>
  );
}
