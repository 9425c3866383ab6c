import { useRead } from "../hub/hooks";
import { decode, useRoute, withQuery } from "../route";
import { Badge, Card, Filters, Loaded, Name, Pager, Table, Text, Time, View } from "../ui";

interface AuditRecord {
  at_ms: number;
  node: string;
  who: string;
  who_name?: string;
  from: string;
  action: string;
  status?: number;
  details?: Record<string, string>;
}

const detailsOf = ({ details = {} }: AuditRecord) =>
  Object.entries(details)
    .flatMap(([key, value]) => (value ? `${key}: ${value}` : []))
    .join(" · ");

export function Audit() {
  const { text, who, rule, after } = useRoute().query;
  const found = useRead<{ records: AuditRecord[] }>(
    withQuery("/v1/audit/search", { text, who, rule, after, limit: 50 }),
  );
  return (
    <View title="Audit">
      <Filters
        fields={[
          { name: "text", label: "Contains", example: "DELETE", trim: true },
          { name: "who", label: "Who", trim: true },
          { name: "rule", label: "Changed the rule", trim: true },
        ]}
      />
      <Card>
        <Loaded from={found}>
          {({ records }) => (
            <Table
              rows={records}
              empty="No record matches here. Every change through the API, on any node, leaves one."
              columns={[
                ["Time", (record) => <Time ms={record.at_ms} />],
                [
                  "Who",
                  (record) => (
                    <>
                      <Text of={record.who_name || record.who || "unknown"} />
                      <small>
                        {record.who_name && record.who} from {record.from}
                      </small>
                    </>
                  ),
                  "wide",
                ],
                [
                  "What",
                  (record) => (
                    <>
                      <Name of={decode(record.action)} />
                      <small>
                        <Text of={detailsOf(record)} />
                      </small>
                    </>
                  ),
                  "wide",
                ],
                ["Node", (record) => record.node],
                [
                  "Result",
                  ({ status }) =>
                    status && (
                      <Badge tone={status < 300 ? "good" : "bad"}>{status < 300 ? "done" : `status ${status}`}</Badge>
                    ),
                ],
              ]}
            />
          )}
        </Loaded>
        <Pager next={found.data?.next} />
      </Card>
    </View>
  );
}
