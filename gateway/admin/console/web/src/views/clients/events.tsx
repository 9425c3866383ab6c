import { number, time } from "../../text/format";
import { Badge, Sentence, Table, Text, Time } from "../../ui";
import { type ClientEvent, clientLink } from "./model";

const TONES = { connected: "good", disconnected: "plain", refused: "bad" } as const;

/** The history of one client, or the refusals of many. */
export function Events({ events, ofMany = false, empty }: { events: ClientEvent[]; ofMany?: boolean; empty: string }) {
  return (
    <Table
      rows={events}
      id={(event) => [event.first_ms, event.node, event.client_id, event.kind].join()}
      empty={empty}
      columns={[
        ofMany && [
          "Client",
          (event) => clientLink(event.client_id) || event.name || <span class="muted">gave no id</span>,
          "wide",
        ],
        [
          "Time",
          (event) => (
            <>
              <Time ms={event.time_ms} />
              {event.count > 1 && (
                <small>
                  {number(event.count)} times since {time(event.first_ms)}
                </small>
              )}
            </>
          ),
        ],
        !ofMany && ["Event", (event) => <Badge tone={TONES[event.kind]}>{event.kind}</Badge>],
        [
          "Reason",
          (event) => (
            <>
              <Text of={event.reason} />
              {event.remedy && (
                <small>
                  Remedy: <Sentence of={event.remedy} />
                </small>
              )}
            </>
          ),
          "wide",
        ],
        ["Node", (event) => event.node],
        ["From", (event) => event.address, "wide"],
      ]}
    />
  );
}
