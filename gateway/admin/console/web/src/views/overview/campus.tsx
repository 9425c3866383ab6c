// Both campuses, if there is a second one.
import { useWatch } from "../../hub/hooks";
import { bytes, duration } from "../../text/format";
import { Card, Notice, Table, Text } from "../../ui";

interface Side {
  name: string;
  role?: string;
  generation?: number;
  doing?: string;
  trouble?: string;
  silent_ms?: number;
}

interface Status {
  summary: string;
  own: Side;
  other: Side | null;
  caught_up: boolean;
  cut: string | null;
  lag_ms: number | null;
  lag_bytes: number;
}

export function Campuses() {
  const now = useWatch<Status>("/v1/campus").data;
  if (!now?.other) return null;
  return (
    <Card title="Campuses">
      <Notice tone={now.caught_up ? "good" : "warn"}>
        <Text of={now.summary} />.
        {now.cut &&
          now.lag_ms !== null &&
          ` The copy lags by ${duration(now.lag_ms / 1000)} and ${bytes(now.lag_bytes)}.`}
      </Notice>
      <Table
        rows={[now.own, now.other]}
        empty=""
        columns={[
          ["Campus", (side) => <Text of={side.name} />],
          ["Role", (side) => side.role],
          ["Generation", (side) => side.generation, "number"],
          ["Heard", (side) => (side.silent_ms === undefined ? "this one" : `${duration(side.silent_ms / 1000)} ago`)],
          ["In progress", (side) => [side.doing, side.trouble].filter(Boolean).join("; "), "wide"],
        ]}
      />
    </Card>
  );
}
