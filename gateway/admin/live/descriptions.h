// What the OpenAPI file and the manual say of the routes for signing in and watching a hub.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::live {

inline constexpr std::string_view kLiveDescriptions = R"md(
# GET /v1/session
Tells the caller who it is, and what it may do.

Answer:
- `who`, `by`, `role`: The caller's name as in the audit log, what it has identified itself by, and
  its role.
- `scope`: It is `null`, or has the `products`, perhaps the `tag`, and the `name_prefix` of the
  caller's scope. See docs/operate/scopes.md.
- `may`: What the caller is allowed to do. The answer also has the token's `areas`, `queues`,
  `topics`, `subscribe`, `read_streams`, `write_streams` and `groups`.
- `node`, `expires_ms`: The node that answers, and when the cookie expires.

# POST /v1/session
Exchanges a token for a browser's cookie, and answers like `GET /v1/session`. The cookie has the
token's rights on every path, and appears in the audit log under the token's name. Signing in needs
no leader. It is unnecessary with an operator's certificate, or where loopback is an admin.

The cookie is HttpOnly and SameSite=Strict. It is called `causeway`, and over TLS `__Host-causeway`,
which is also Secure. It lasts for 8 hours, and not longer than its token. It works wherever the
token does, so a cookie made from `DATA/api-token` works only on that node until it restarts. A
request with the cookie must come from the hub's own page, and anything but a GET must show that
with `Origin`.

Request:
- `token`: The token.
- `ticket`: In place of a token, a ticket from the event `nodes` of `GET /v1/stream`. A browser does
  not send the cookie to another host name, so the console moves to another node with a ticket. The
  sign-in then continues until its original end. A ticket lasts 5 minutes, and is accepted only
  while the process that issued it does not answer.

Statuses:
- 401: The token or ticket is not valid, the node that issued the ticket still runs, or the token is
  one of an identity provider.

# DELETE /v1/session
Signs the browser out on every node.

# GET /v1/session/provider
Gives the `issuer` of the identity provider for operators, which is empty if there is none. See
docs/devices/identity-providers.md.

# POST /v1/session/provider
Gives the `url` at which a browser signs in with the identity provider. It also sets a cookie that
binds the provider's answer to this browser for 30 minutes.

Request:
- `redirect_uri`: Where the provider sends the browser back to.

Statuses:
- 409: The node has no `api.oidc` in its configuration.
- 503: The provider has not answered yet.

# PUT /v1/session/provider
Takes what the browser has brought back from the identity provider, and sets the cookie like
`POST /v1/session`.

Request:
- `redirect_uri`: The same address as when the sign-in began.
- `code`, `state`: The parameters with which the provider sent the browser back.

Statuses:
- 401: The provider refuses the sign-in, or `state` is not that of this browser's last sign-in.
- 503: The provider does not answer, or too many sign-ins wait for it.

# GET /v1/stream
Answers with server-sent events for as long as you read. To watch something else, open another
stream.

    curl -N 'http://127.0.0.1:8080/v1/stream?watch=/v1/overview&subscribe=plant/%23&log=warning'

While a stream is open, a round takes place every 2 s. It asks each watched path once for all
streams with equal rights. A reader that leaves 512 KiB unread misses messages, and from 1 MiB on it
misses whole rounds. A reader that takes nothing for 75 s is disconnected. The rows of the answer
below are the events, with their data.

Request:
- `?watch`: A path below `/v1/` with its query, percent-encoded. It may be given up to 16 times. Its
  answer must be JSON of at most 1 MiB.
- `?subscribe`: An MQTT topic filter, up to 8 times. For who may subscribe, see
  docs/operate/live.md.
- `?retained`: With `retained=1`, the subscription begins with the retained messages.
- `?rate`: The most messages a second that you want. The default is 200.
- `?log`: A log level, from which on the log lines of the nodes are sent.
- `?log_node`, `?log_limit`, `?log_after`: They are `node`, `limit` and `after` of `GET /v1/log`.

Answer:
- `hello`: The `node`, and as `every_ms` the time between two rounds. It comes first.
- `nodes`: The other `nodes` with `name` and `url`, and a `ticket` for `POST /v1/session` or `null`.
  It comes each minute.
- `watch`: The `path`, and the `status` and `body` that a GET with your rights gets. It comes at
  once, and then in each round in which that has changed.
- `subscribed`: The `filters` that are in force from now on.
- `message`: Its `topic`, `payload`, `encoding` (`utf8` or `base64`), `bytes`, `retain` and
  `time_ms`, and whether it is `truncated` at 64 KiB.
- `dropped`: How many `messages` you have missed, and the `reason`. `null` means that the
  subscription is interrupted until the next `subscribed`.
- `log`: An answer of `GET /v1/log` with the new lines.
- `beat`: It has no data. It follows a round without events, so a working stream is silent for at
  most 4 s.
- `end`: The sign-in or its token is over, as `status` and `error` say. The stream closes.

Statuses:
- 403: The caller may not subscribe to a filter, or may not read the log.
- 503: Too many streams are open. A node holds 256, of which 128 may be one caller's and 64 one
  app's. Apps have 72 together, and the app that has most is refused first.

# GET /v1/overview
Sums up the whole cluster, as `causeway top` shows it. It waits at most a second for other nodes,
and needs no leader.

Answer:
- `health`: Its `reasons` are the cluster's problems and the causes of raised alarms. Its `status`
  is `ok` without any, `down` when no set has a leader, and otherwise `degraded`.
- `alarms`: How many alarms are raised.
- `rates`: The rates per second over the last 2 to 12 s: MQTT publishes `received` and `refused`,
  deliveries `delivered` and `dropped`, `connects`, `bytes_in` and `fsyncs`.
- `fsync`: For the slowest node, the `mean_ms` of a write with its fsync, or `null` if there was
  none, and the `waiting_ms` of the oldest write in flight.
- `totals`: The numbers of `connections`, `sessions`, `subscriptions`, `retained`, `inbox_messages`,
  `queue_messages` and `outbox_messages`.
- `balance`: What became of every message. `publishes` divides what the nodes have `received` over
  MQTT since they started. `inboxes`, `queues` and `sinks` divide all copies that were ever `made`.
  `streams` divides all records, of which those on their way to a partition are `pending`. `ways`
  divides the items that sets have made for each other. Both halves of a split count what they began
  with as `made`, and the other's share as `moved`. An `unaccounted` other than 0 is a defect of the
  hub.
- `balance.lost`: The losses that nobody has cleared, by cause and as a `total`.
- `nodes`, `sets`: They are as in `GET /v1/cluster`. A node that answers also has `url`, `uptime_s`,
  `connections`, `rates` and `fsync`.
- `missing_nodes`: The nodes whose figures are not in the sums, because they do not answer. A set
  is counted by its leader, and not at all while it has none.
- `node`, `time_ms`, `cluster`, `level`: Who answers and when, the cluster's name, and its format
  level.

# GET /v1/overview/samples
Returns the last hour in steps of 10 s, as the lists `time_ms`, `received`, `delivered`, `refused`,
`dropped`, `connections` and `fsync_ms`. Each node keeps its own share in memory, so that share is
gone when the node stops.

# GET /v1/log
Returns the newest log lines of all nodes. Each node keeps the last 2,048 lines that it wrote to
standard output, each cut at 1 KiB, until its process ends.

Request:
- `?level`: The lowest level to return: `debug`, `info`, `warning` or `error`.
- `?node`: Only the lines of this node.
- `?limit`: How many lines to return. The default is 100, and the most is 1,000.
- `?after`: The `next` of an earlier answer, to get the lines that follow it.

Answer:
- `lines`: Each has `level`, `node`, `text` and `time_ms`.
- `lost`: How many lines of any level were overwritten since the earlier answer.

Statuses:
- 404: There is no such node.
)md";

}  // namespace causeway::live
