import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { encode, handleOf, useRoute, withQuery } from "../../route";
import { Card, Filters, Loaded, Name, Pager, Table, Time, View, alarming } from "../../ui";
import { Bans } from "./bans";
import { Client } from "./client";
import { Events } from "./events";
import { type ClientEvent, type ClientRow, Presence, Who } from "./model";

function Sessions() {
  const { prefix, product, node, connected, backlog, dropped, after } = useRoute().query;
  const list = useWatch<{ clients: ClientRow[] }>(
    withQuery("/v1/clients", { prefix, product, node, connected, backlog, dropped, after, limit: 50 }),
  );
  return (
    <>
      <Filters
        fields={[
          { name: "prefix", label: "Id begins with" },
          { name: "product", label: "Product" },
          { name: "node", label: "Node" },
          { name: "connected", label: "Connected", type: "checkbox" },
          { name: "backlog", label: "Has a backlog", type: "checkbox" },
          { name: "dropped", label: "Dropped messages", type: "checkbox" },
        ]}
      />
      <Card>
        <Loaded from={list}>
          {({ clients, next }) => (
            <>
              <Table
                rows={clients}
                id={(client) => client.handle}
                empty={
                  next
                    ? "None so far. The search goes on with the next page."
                    : "No session matches. Clients that never got in are under Refused."
                }
                columns={[
                  ["Client", (client) => <Name of={client.client_id} to={`#/clients/${client.handle}`} />, "wide"],
                  ["State", (client) => <Presence connected={client.connected} />],
                  ["Who", (client) => <Who of={client.connection} />, "wide"],
                  ["Since", (client) => <Time ms={client.connection?.connected_ms} />],
                  ["Node", (client) => client.connection?.node],
                  ["From", (client) => client.connection?.address, "wide"],
                  ["Subscriptions", (client) => client.subscription_count, "number"],
                  ["Inbox", (client) => client.inbox_messages, "number"],
                  ["Dropped", (client) => alarming(client.dropped), "number"],
                ]}
              />
              {prefix && !clients.some((client) => client.client_id === prefix) && (
                <p>
                  <a href={`#/clients/${encode(prefix)}`}>
                    Why is <Name of={prefix} /> not connected?
                  </a>
                </p>
              )}
            </>
          )}
        </Loaded>
        <Pager next={list.data?.next} />
      </Card>
    </>
  );
}

function Refusals() {
  const { prefix } = useRoute().query;
  return (
    <>
      <p class="muted">Recent attempts to connect that the hub refused.</p>
      <Filters fields={[{ name: "prefix", label: "Id begins with" }]} />
      <Card>
        <Loaded from={useWatch<{ refusals: ClientEvent[] }>(withQuery("/v1/refusals", { prefix }))}>
          {({ refusals }) => (
            <Events
              events={refusals}
              empty="No such client was refused lately. If one is missing, check that it can reach a listener."
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}

function Denials() {
  const { prefix } = useRoute().query;
  return (
    <>
      <p class="muted">Recent publishes and subscriptions that a client had no permission for.</p>
      <Filters fields={[{ name: "prefix", label: "Id, device or address begins with" }]} />
      <Card>
        <Loaded from={useWatch<{ denials: ClientEvent[] }>(withQuery("/v1/denials", { prefix }))}>
          {({ denials }) => (
            <Events events={denials} empty="No publish or subscription of such a client was denied lately." />
          )}
        </Loaded>
      </Card>
    </>
  );
}

export function Clients() {
  const [root, id] = useRoute().parts;
  if (id) return <Client handle={handleOf(id)} />;
  return (
    <View
      title="Clients"
      tabs={[
        ["Sessions", "#/clients"],
        ["Refused", "#/refusals"],
        ["Denied", "#/denials"],
        may("platform") && ["Bans", "#/bans"],
      ]}
    >
      {root === "clients" && <Sessions />}
      {root === "refusals" && <Refusals />}
      {root === "denials" && <Denials />}
      {root === "bans" && <Bans />}
    </View>
  );
}
