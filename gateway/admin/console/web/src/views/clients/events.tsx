import { withQuery } from "../../route";
import { number, time, words } from "../../text/format";
import { Badge, Card, Facts, Name, Sentence, Table, Text, Time } from "../../ui";
import { deviceUrl } from "../devices/model";
import { type ClientEvent, type Denied, Who, clientLink, keyOf } from "./model";

const TONES = { connected: "good", disconnected: "plain", refused: "bad", denied: "warn" } as const;

const SOURCES = { listener: "the listener", login: "its token or login service" };

const topicOf = ({ topic, topic_cut }: Denied) => <Name of={topic_cut ? `${topic}…` : topic} />;

/** Leads to the permissions that decided, if they are those of a product or a device. */
function permissionLink({ denied, identity }: ClientEvent) {
  const { source, permission } = denied ?? {};
  const key = keyOf(identity);
  if (!key || (source !== "product" && source !== "device")) return undefined;
  const owner = source === "product" ? `#/products/${identity?.product}` : deviceUrl(key);
  return (
    <a href={withQuery(owner, { permission })}>
      {permission ? `See permission ${permission}` : "See the permissions"} of the {source}
    </a>
  );
}

export function LatestDenial({ event, denied }: { event: ClientEvent; denied: Denied }) {
  const { action, qos, retain, source, permission, permission_topic } = denied;
  const ofOthers = (source === "listener" || source === "login") && SOURCES[source];
  return (
    <Card title="Latest denial">
      <Facts
        of={{
          Topic: topicOf(denied),
          Action: `${words(action)} at QoS ${qos}${retain ? ", retained" : ""}`,
          Permission: ofOthers
            ? `${permission ? `Number ${permission}` : "None"} of ${ofOthers}`
            : permissionLink(event),
          "Its topic filter": permission_topic && <Name of={permission_topic} />,
          Time: <Time ms={event.time_ms} />,
          Times: event.count > 1 && event.count,
        }}
      />
    </Card>
  );
}

/** The history of the client or device `own`, or else the refusals or denials of many. */
export function Events({ events, own, empty }: { events: ClientEvent[]; own?: string; empty: string }) {
  const ofMany = own === undefined;
  const hasOtherIds = events.some(({ client_id }) => client_id && client_id !== own);
  return (
    <Table
      rows={events}
      id={(event) => [event.first_ms, event.node, event.client_id, event.kind, event.address, event.reason].join()}
      empty={empty}
      columns={[
        (ofMany || hasOtherIds) && [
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
        events.some((event) => event.identity ?? event.protocol) && [
          events.some((event) => keyOf(event.identity)) ? "Who" : "Protocol",
          (event) => <Who of={event} />,
          "wide",
        ],
        ofMany &&
          events.some((event) => event.denied) && ["Denied topic", ({ denied }) => denied && topicOf(denied), "wide"],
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
              {event.denied && <small>{permissionLink(event)}</small>}
            </>
          ),
          "wide",
        ],
        [
          "From",
          (event) => (
            <>
              {event.address && <Text of={event.address} />}
              <small>at node {event.node}</small>
            </>
          ),
        ],
      ]}
    />
  );
}
