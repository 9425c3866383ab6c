// What the OpenAPI file and the manual say of the routes for clients, retained messages and losses.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::sessions {

inline constexpr std::string_view kClientDescriptions = R"md(
# GET /v1/clients
Lists the clients that have a session or a connection. A page may be short or empty and still have
`next`, because the work for a page is bounded. See docs/operate/clients.md.

In every list of clients and messages, a text of more than 256 bytes is cut, and a key such as
`client_id_cut` or `payload_cut` says so. Each item has a `handle`, which you can put into a path in
place of the percent-encoded name.

Request:
- `?prefix`: Only clients whose id begins with this text.
- `?product`, `?node`: Only clients of this product, or with a connection to this node.
- `?connected`, `?backlog`, `?dropped`: Only clients that are connected, that have messages in their
  inbox (offline queue), or for which messages were dropped.
- `?limit`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

Answer:
- `clients`: Each has `client_id`, `handle`, `set`, `connected`, `subscription_count`,
  `inbox_messages`, `inbox_bytes`, `in_flight`, `dropped` and `session_expiry_s`. An offline client
  has `expires_ms` unless it never expires, and as `device` the key of the device or user that it
  belongs to. A connected client has a `connection`.

Statuses:
- 409: An upgrade is not finished.
- 410: No node remembers the cursor of a long name. List again.

# GET /v1/clients/{id}
Shows one client with the keys that it has in the list, and with the following. Payloads are shown
only to an operator or admin with the area `publish`.

Answer:
- `subscriptions`: Each has `filter`, `handle`, `qos`, `no_local`, `retain_as_published` and perhaps
  `identifier`.
- `inbox`: Each message is like a retained message, and also has a `number` and a `state`. That is
  `waiting`, `in_flight` with a `packet_id`, or `received` when only the end of a QoS 2 exchange is
  missing.
- `will`: A message with `delay_s`, and with `due_ms` while it waits.
- `receive_maximum`, `incoming_qos2`: How many messages the client accepts in flight, and how many
  of its publishes wait for PUBREL.
- `user`, `filter_deliveries`: They are present if the session belongs to a user, and if its
  deliveries are filtered.
- `connection`: It has `node`, `listener`, `address` and `port`. With a PROXY header, the address is
  the client's own, and there is no port. `protocol` is `5.0`, `3.1.1`, `3.1`, `http` or `coap`. It
  also has `tls`, `websocket`, `keep_alive_s`, `connected_ms` and `certificate_end_ms`.
- `connection.identity`: It has the `scheme` of the login or `anonymous`, and `product`, `device`
  and `username`. A user also has its key as `user`. The user name is cut to 256 bytes. With the
  schemes `http` and `jwt` it is left out, since it may be a secret there.
- `connection.counters`: They count from CONNACK on: `messages_in`, `messages_out`, `bytes_in`,
  `bytes_out`, `denied_publishes`, `refused_publishes` and `dropped_qos0`. A publish is refused at a
  limit, share or quota. Bytes are those of MQTT packets, without TLS and WebSocket.

Statuses:
- 404: The client has no session.
- 410: No node remembers this handle. List again.

# GET /v1/clients/{id}/history
Lists the `events` of a client, newest first. It answers for any id. For the key of a device, it has
the device's events under every client id. A registered device also has its stored events, unless
`missing_sets` names their set. An event has the following keys, and leaves out those
without a value. See docs/operate/client-history.md.

Answer:
- `kind`: It is `connected`, `disconnected`, `refused` or `denied`. After `denied` the connection
  went on. A denial that ends or refuses a connection is part of that event.
- `count`, `first_ms`, `time_ms`: How often it happened, and when first and last. Times are those of
  the node's clock, but the connections of one client are listed in their true order even if clocks
  differ.
- `node`, `listener`, `address`: Where it happened, and where the client was.
- `client_id`, `client_id_cut`, `name`: Who it was. The id is cut to 128 bytes, and a name that
  equals it is left out.
- `identity`, `protocol`, `websocket`: They are as in a connection. The identity has only `product`,
  `device` and `user`, and only after a login.
- `cause`, `reason`, `remedy`: Why it happened, and what to do. The reason names the denied topic,
  the broken rule of MQTT, or who took over last.
- `code`: The reason code of MQTT 5, also for a client of 3.1.1, which is told less.
- `denied`: Its `action` is `publish`, `subscribe` or `will`, with `topic`, `topic_cut`, `qos` and
  `retain`. `source` says whose permissions decided: `device`, `product`, `listener` or `login`.
  `permission` is the number of the deciding permission, counted from 1, and `permission_topic` is
  its filter with the client's values.
- `denied.because`: `not_allowed` means that no permission applies, and `denied` that a permission
  denies it. `qos`, `retain` and `too_wide` mean that a permission would allow it except for that.
  `hub_topic` and `reserved` mean that no permission can allow the topic.

# GET /v1/clients/{id}/why
Says in one sentence why a client is offline, or that it is connected. It answers for any client id,
and for the key of a device.

Answer:
- `why`, `cause`: The sentence, and a word for programs.
- `connections`: The connection with this client id, and for a device's key up to 10 connections of
  the device. Each has its `client_id`.
- `connected`: Whether there is any such connection.
- `denial`: The event of a current denial, as in the history. It is absent once the client has
  connected again.
- `device`: The key of the device that the client has logged in as, or whose own id this is.
- `assigned_id`: True if the hub has made this id, for a client that sent none.

# POST /v1/clients/{id}/kick
Closes the connection of a client, which may connect again.

Answer:
- `kicked`: Whether there was a connection.

# POST /v1/clients/{id}/ban
Bans a client, and answers with the ban. A device could return under another id, so its key, an id
that begins with its key, and an id that the hub has assigned to it all ban the device. Any other id
is banned itself. `POST /v1/bans` lets you choose.

Request:
- `for_s`: How long the ban lasts. By default it does not end.
- `reason`: A note for operators, of up to 256 bytes.

Statuses:
- 409: The hub has assigned this id to a client that is no device. Ban its address instead.

# DELETE /v1/clients/{id}/session
Ends a client's session, with its subscriptions and the messages in its inbox.

Answer:
- `messages`: How many messages the session held.

Statuses:
- 404: The client has no session.
- 503: A set does not answer. The error says whether the change may have been made.

# DELETE /v1/clients/{id}/inbox
Removes the messages that wait for a client.

Answer:
- `cleared`, `left`: How many messages were removed, and how many are left. The first number may be
  too low if a leader changed meanwhile.

Statuses:
- 404: The client has no session.

# DELETE /v1/clients/{id}/subscriptions
Ends one subscription of a client, like `DELETE /v1/clients/{id}/subscriptions/{filter}`, but takes
the filter from the query.

Request:
- `?filter`: The filter. Write `#` as `%23`, and `+` as `%2B`.

# DELETE /v1/clients/{id}/subscriptions/{filter}
Ends one subscription of a client. For a subscription to a queue, the answer also has `kicked`.

Statuses:
- 404: The client has no session, or no subscription with exactly this filter.

# GET /v1/refusals
Lists the connections that were refused, newest first, as events like those of a client's history.

Request:
- `?prefix`: Only events whose client id, name or address begins with this text.
- `?limit`: How many events to return. The default is 100.

# GET /v1/denials
Lists the publishes, subscriptions and wills that were denied, newest first, as events like those of
a client's history. This is how you find a client whose id you do not know. A node before version
1.19 is listed in `missing_nodes`.

Request:
- `?prefix`: Only events whose client id, device key or address begins with this text.
- `?limit`: How many events to return. The default is 100.

# GET /v1/subscribers
Lists who would get a message that is published to a topic.

Request:
- `?topic`: The topic.
- `?limit`, `?after`: How many clients a page has, which is 100 by default, and the `next` of the
  previous page.

Answer:
- `subscribers`: Each has `client_id`, `handle`, `connected`, `filter` and `qos`, and a shared
  subscription has its `group`.
- `rules`: The rules that read the topic.

# GET /v1/retained
Lists retained messages, each with its `handle`. A page may be short or empty and still have `next`.
The open commands of devices are not among them, and cannot be cleared here.

Request:
- `?filter`: Only messages whose topic matches this filter. Write `#` as `%23`, and `+` as `%2B`.
- `?limit`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

# DELETE /v1/retained
Clears one page of the retained messages that match a filter. Repeat it while the answer has `next`.

Request:
- `?filter`: The topic filter.
- `?limit`, `?after`: The size of a page, which is 100 by default, and the `next` of the previous
  page.

# GET /v1/retained/{topic}
Shows a whole retained message.

Answer:
- `topic`, `qos`, `retain`, `payload_bytes`: Every message has these. It may also have `publisher`
  and `expires_ms`.
- `payload`, `encoding`: The payload as `utf8` or `base64`. Only an operator or admin with the area
  `publish` gets it.

Statuses:
- 404: No message is retained under this topic.

# DELETE /v1/retained/{topic}
Clears the retained message of a topic.

Statuses:
- 404: No message is retained under this topic.
)md";

inline constexpr std::string_view kLossDescriptions = R"md(
# GET /v1/losses
Lists the losses of acknowledged messages that no operator has cleared, latest first. See
docs/reference/alarms.md.

Answer:
- `losses`: Each has the `set` that recorded it, its `cause`, and as `whose` the name of what it
  concerns, where an empty name stands for all others. `count`, `first_ms` and `last_ms` say how
  many messages were lost and when. `text` and `remedy` are sentences for people, whose wording may
  change.
- `count`: The total of all losses.

# DELETE /v1/losses
Clears the record of losses, and answers with what it has cleared.

Request:
- `?count`: The total that you have seen. Nothing is cleared if it has changed.

Answer:
- `left`: It is above 0 if a set lost more during the request. That set keeps its record.

Statuses:
- 409: The total is no longer `count`.
- 503: A set does not answer.
)md";

}  // namespace causeway::sessions
