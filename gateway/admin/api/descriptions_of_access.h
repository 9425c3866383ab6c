// What the OpenAPI file and the manual say of the routes for tokens, bans, the audit log and
// registration. gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kTokenDescriptions = R"md(
# GET /v1/tokens
Lists the tokens without their secrets. Of the tokens and bans that have ended, the newest 256 stay
in the lists, within 256 KiB. Older ones are deleted when a token, ban or product is stored.

Answer:
- `tokens`: Each has its `id`, its `role`, whether it has `expired`, and what else it was made with.

# POST /v1/tokens
Makes a token and shows it once, with the status 201. The cluster keeps only its SHA-256. Up to
2,048 tokens can be valid at once, and they may take 5 MiB with their lists. Each list below has up
to 64 entries.

    POST /v1/tokens {"role": "app", "queues": ["alarms", "plant-*"], "topics": ["plant/+/cmd"]}
    201 {"id":"0a1b2c3d4e5f","role":"app","token":"cw_0a1b2c3d4e5f_…",…}

Request:
- `role`: What the token may do.
- `description`: A text of up to 256 bytes.
- `expires_in_s`: The token's lifetime, of up to ten years. By default it never expires.
- `queues`: The queues and fan-out topics that an app may use. A final `*` stands for any rest of
  the name.
- `topics`: Filters of the MQTT topics to which an app may publish.
- `subscribe`: Filters of the MQTT topics that an app may watch with `GET /v1/stream`.
- `read_streams`, `write_streams`, `groups`: The streams and consumer groups that an app may use,
  with `*` as for queues. These and the area `streams` need format level 8.
- `read_shadows`, `write_shadows`, `call_devices`: The devices whose shadows an app may read or
  write, and to which it may send commands, with `*` as for queues. These need format level 11.
- `areas`: What an operator or admin may change: `rules`, `products`, `devices`, `bans`, `queues`,
  `streams`, `publish` and, for an admin, `cluster`. By default it is everything that the role
  allows. A token with areas cannot make tokens.
- `sqs`: If true, the token also gets keys for clients of SQS. The cluster keeps the secret key. See
  docs/apps/sqs.md.

Answer:
- `id`: The token's name in lists, rights and the audit log.
- `token`: The secret text to send as `Authorization: Bearer TOKEN`.
- `access_key_id`, `secret_access_key`: The keys for SQS, if they were asked for.

Statuses:
- 409: The token needs a format level that is not in force yet.
- 507: The cluster holds as many tokens as it can.

# DELETE /v1/tokens/{id}
Revokes a token. A long poll gets 401 within a second when its token is revoked or expires.

Statuses:
- 404: There is no such token.

# GET /v1/bans
Lists the bans. Each has the keys with which it was added.

# POST /v1/bans
Adds a ban, which shuts clients out whatever credentials they show.

    POST /v1/bans {"kind": "device", "value": "pump/p7", "until_s": 1900000000, "reason": "stolen"}

Request:
- `kind`, `value`: What is banned.
- `until_s`: When the ban ends, in seconds since 1970. By default it does not end.
- `reason`: A note for operators.

# DELETE /v1/bans
Removes a ban. Send the body with which it was added.

Request:
- `kind`, `value`: What is banned.

Statuses:
- 404: There is no such ban.
)md";

inline constexpr std::string_view kAuditDescriptions = R"md(
# GET /v1/audit
Reads the audit log of the node that you ask. `causeway audit list` prints the records, and
`causeway audit verify` checks the files. See docs/formats/audit.md.

The node that is asked for a change records it before making it, and adds the result before it
answers. If it cannot write the log, it changes nothing and answers 503. Attempts without the
necessary right are recorded too.

A record says what was changed, such as the node, the version of the rules or the fields of a
device. It never holds a secret. Messages and trials of rules are not recorded. Commands to devices
and changes of shadows are, including those of apps, so allow for them in `audit.files_max`.

Request:
- `?from`: The number of the first record that you want. Without it you get the newest records.
- `?max`: How many records to return. The default is 100.

Answer:
- `first`, `last`: The numbers of the oldest and the newest record that the node keeps.
- `hash`: The hash of the newest record.
- `records`, `times`: The records, and the time of each one as text.

Statuses:
- 404: This node keeps no audit log.
)md";

inline constexpr std::string_view kAuditSearchDescriptions = R"md(
# GET /v1/audit/search
Searches the audit logs of all nodes, newest first by their clocks, as `causeway audit search` does.
The logs are not replicated, so the records of nodes that have left the cluster are missing. After
10 s of searching, a page may be short and still have `next`.

Request:
- `?rule`: Only records that add, change or remove this rule, and those whose list of rules was too
  long to tell.
- `?who`: Only records with this text in the caller. A token appears there by its id, and not by its
  description.
- `?text`: Only records with this text in the request or its details.
- `?node`, `?since_ms`, `?until_ms`: Only records of this node, and of this time.
- `?all`: If true, the records that announce a change are included.
- `?limit`, `?after`: The size of a page, and the `next` of the previous page.

Answer:
- `records`: Each also has its `node`, and as `who_name` the description of a token that still
  exists.
- `missing_nodes`: The nodes that did not answer, whose records are missing.

Statuses:
- 404: There is no such node.
)md";

inline constexpr std::string_view kRegisterDescriptions = R"md(
# POST /v1/register
Gives a device its own secret, once, if it knows the secret of its product. This request is served
only at `registration.bind`, where nothing else is.

    POST /v1/register
    X-TC-Algorithm: HmacSha256
    X-TC-Timestamp: 1795403042
    X-TC-Nonce: 5
    X-TC-Signature: …
    {"ProductId": "pump", "DeviceName": "p7"}
    201 {"DeviceName":"p7","ProductId":"pump","secret":"…"}

To sign the request, join these with line feeds: the method, the Host header, the path, the query,
the algorithm, the timestamp, the nonce, and the SHA-256 of the body in hexadecimal. The signature
is the HMAC-SHA-256 of that text with the product's secret, in base64.

Request:
- `ProductId`, `DeviceName`: The two parts of the device's key.

Statuses:
- 401: The signature is not that of a product with registration, the timestamp is more than 300 s
  off, or this node has seen the request before.
- 403: The device is disabled.
- 404: The device does not exist, and the product does not create devices.
- 409: The device already has credentials, so a replayed request gets nothing from any node.
- 429: This address makes too many requests.
)md";

}  // namespace causeway::api
