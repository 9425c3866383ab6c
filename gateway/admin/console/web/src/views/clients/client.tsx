// One client id, whether it has a session or never got in.
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { decode } from "../../route";
import { bytes, count, duration, words } from "../../text/format";
import { Action, Card, Facts, Loaded, Name, Preview, Sentence, Table, Text, Time, View, alarming } from "../../ui";
import { startTrace } from "../trace/start";
import { clearInbox, disconnect, endSession, unsubscribe } from "./actions";
import { ban } from "./bans";
import { Events, LatestDenial } from "./events";
import {
  type ClientDetails,
  type ClientEvent,
  type Connection,
  type Why,
  clientLink,
  deviceLink,
  keyOf,
  protocolOf,
} from "./model";

const NEVER_S = 0xffffffff;

function ConnectionCard({ identity, counters, ...connection }: Connection) {
  return (
    <Card title="Connection">
      <Facts
        of={{
          Since: <Time ms={connection.connected_ms} />,
          From: connection.address,
          To: `node ${connection.node}, listener ${connection.listener}`,
          Protocol: `${protocolOf(connection)}, ${connection.tls ? "with" : "without"} TLS`,
          "Keep-alive": connection.keep_alive_s ? duration(connection.keep_alive_s) : "none",
          Login: identity.scheme,
          "User name": identity.username,
          [identity.user ? "User" : "Device"]: deviceLink(keyOf(identity)),
          "Certificate ends": !!connection.certificate_end_ms && <Time ms={connection.certificate_end_ms} />,
          "It sent": `${count(counters.messages_in, "message")}, ${bytes(counters.bytes_in)}`,
          "It got": `${count(counters.messages_out, "message")}, ${bytes(counters.bytes_out)}`,
          "Denied publishes": alarming(counters.denied_publishes),
          "Refused by a limit": alarming(counters.refused_publishes ?? 0),
          "Dropped at QoS 0": alarming(counters.dropped_qos0),
        }}
      />
    </Card>
  );
}

function SessionCard({ session_expiry_s, will, ...client }: ClientDetails) {
  const life = session_expiry_s ? `${duration(session_expiry_s)} after its connection` : "with its connection";
  return (
    <Card title="Session">
      <Facts
        of={{
          User: deviceLink(client.user),
          Home: `set ${client.set}`,
          Ends: session_expiry_s === NEVER_S ? "never" : client.expires_ms ? <Time ms={client.expires_ms} /> : life,
          Inbox: `${count(client.inbox_messages, "message")}, ${bytes(client.inbox_bytes)}`,
          "In flight": client.in_flight,
          Dropped: alarming(client.dropped),
          Will: will ? (
            <>
              <Name of={will.topic ?? ""} /> <Preview of={will} />
            </>
          ) : (
            "none"
          ),
        }}
      />
    </Card>
  );
}

function OtherConnections({ rows }: { rows: NonNullable<Why["connections"]> }) {
  return (
    <Card title="Connections of this device under other client ids">
      <Table
        rows={rows}
        id={(one) => one.client_id}
        empty=""
        columns={[
          ["Client", (one) => clientLink(one.client_id), "wide"],
          ["Protocol", (one) => protocolOf(one)],
          ["Since", (one) => <Time ms={one.connected_ms} />],
          ["Node", (one) => one.node],
          ["From", (one) => one.address, "wide"],
        ]}
      />
    </Card>
  );
}

function Stored({ path, client }: { path: string; client: ClientDetails }) {
  const waiting = client.inbox_messages;
  return (
    <>
      <div class="columns">
        {client.connection && <ConnectionCard {...client.connection} />}
        <SessionCard {...client} />
      </div>
      <Card title="Subscriptions">
        <Table
          rows={client.subscriptions}
          id={(one) => one.handle}
          empty="It has not subscribed to anything."
          columns={[
            ["Filter", (one) => <Name of={one.filter} />, "wide"],
            ["QoS", (one) => one.qos, "number"],
            may("devices") && [
              "Actions",
              (one) => <Action label="Unsubscribe" look="danger" ask={() => unsubscribe(path, one)} />,
              "buttons",
            ],
          ]}
        />
      </Card>
      <Card
        title={waiting > client.inbox.length ? `Inbox, the oldest ${client.inbox.length}` : "Inbox"}
        actions={
          may("devices") &&
          waiting > 0 && <Action label="Clear inbox" look="danger" ask={() => clearInbox(path, waiting)} />
        }
      >
        <Table
          rows={client.inbox}
          id={(one) => one.number}
          empty="Nothing waits for this client."
          columns={[
            ["Topic", (one) => <Name of={one.topic ?? ""} />, "wide"],
            may("payloads") && ["Payload", (one) => <Preview of={one} />, "wide"],
            ["State", (one) => words(one.state)],
            ["QoS", (one) => one.qos, "number"],
            ["Size", (one) => one.topic && bytes(one.payload_bytes), "number"],
          ]}
        />
      </Card>
    </>
  );
}

export function Client({ handle }: { handle: string }) {
  const path = `/v1/clients/${handle}`;
  const details = useWatch<ClientDetails>(path);
  const why = useWatch<Why>(`${path}/why`).data;
  const history = useWatch<{ events: ClientEvent[] }>(`${path}/history`);
  const client = details.data;
  const id = client?.client_id ?? decode(handle);
  const others = why?.connections?.filter((one) => keyOf(one.identity) === id && one.client_id !== id) ?? [];
  const connected = why?.connected && (client?.connected || !others.length);
  // The sentence quotes ids, topics and the history, in which a client could pose as a command.
  const events = [why?.denial, ...(history.data?.events ?? [])];
  const quoted = JSON.stringify([id, why?.connections, events.map((event) => ({ ...event, remedy: "" }))]);
  const plain = !history.data || quoted.includes("`");
  const bannable = {
    device: why?.device,
    client_id: why?.assigned_id ? undefined : id,
    address: why?.connections?.[0]?.address ?? history.data?.events[0]?.address,
  };
  return (
    <View
      title={id}
      parent={["Clients", "#/clients"]}
      actions={
        may("devices") && (
          <>
            <Action label="Trace" ask={() => startTrace(id)} />
            {connected && <Action label="Kick" look="danger" ask={() => disconnect(path, id, "Kick")} />}
            {why && may("bans") && <Action label="Ban" look="danger" ask={() => ban(bannable)} />}
            {client && <Action label="End session" look="danger" ask={() => endSession(path, client.inbox_messages)} />}
          </>
        )
      }
    >
      {/* No <Notice>: the sentence counts seconds, and a screen reader would read it out each time. */}
      {why && (
        <p class={`notice ${why.cause === "connected" && !why.denial ? "good" : "warn"}`}>
          {plain ? <Text of={why.why} /> : <Sentence of={why.why} />}
        </p>
      )}
      {why?.denial?.denied && <LatestDenial event={why.denial} denied={why.denial.denied} />}
      {others.length > 0 && <OtherConnections rows={others} />}
      {details.error?.status === 404 ? (
        <p class="muted">
          The hub holds no session for this id.{others.length > 0 && " Each client above has its own."}
        </p>
      ) : (
        <Loaded from={details}>{(found) => <Stored path={path} client={found} />}</Loaded>
      )}
      <Card title="History">
        <Loaded from={history}>
          {(all) => (
            <Events events={all.events} own={id} empty="No node remembers a connection or an attempt with this id." />
          )}
        </Loaded>
      </Card>
    </View>
  );
}
