// One query by itself, without the JSON of a rule file around it.
import { Store, useStore } from "../../store";
import { Card, Notice } from "../../ui";
import { Code, useChecked } from "../../ui/code";
import type { Diagnostic } from "./model";
import { Trial, explain } from "./trial";

export const EXAMPLE_SQL = "SELECT topic(2) AS device, payload.temp AS t\nFROM 'plant/+/up'\nWHERE payload.temp > 30\n";

const query = new Store(EXAMPLE_SQL);

export function TryQuery() {
  const sql = useStore(query);
  const { data, error } = useChecked(sql, () => explain({ sql }, { topic: "any" }));
  const faults = (error?.body as { errors?: Diagnostic[] } | undefined)?.errors ?? [];
  return (
    <div class="workbench">
      <Card title="Query">
        <Code text={sql} label="Query" language="sql" faults={faults} onChange={(text) => query.set(text)} />
        <Notice tone={error ? "bad" : data && "good"}>{error?.message ?? (data ? "No errors." : "Checking…")}</Notice>
      </Card>
      <Trial rules={{ sql }} />
    </div>
  );
}
