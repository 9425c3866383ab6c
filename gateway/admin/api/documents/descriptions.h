// What the OpenAPI file and the manual say of the routes for tokens, bans and products.
// gateway/http/openapi.h explains the form of these texts.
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
  with `*` as for queues.
- `read_shadows`, `write_shadows`, `call_devices`: The devices whose shadows an app may read or
  write, and to which it may send commands, with `*` as for queues.
- `areas`: What an operator or admin may change: `rules`, `products`, `devices`, `bans`, `queues`,
  `streams`, `publish` and, for an admin, `cluster`. By default it is everything that the role
  allows. A token with areas cannot make tokens.
- `scope`: Holds the token to some `products`, and with a `tag` such as `customer=acme` to the
  devices that have it. Any role but admin may have a scope, and then also the lists of what an app
  reads. See docs/operate/scopes.md.
- `sqs`: If true, the token also gets keys for clients of SQS. The cluster keeps the secret key. See
  docs/apps/sqs.md.

Answer:
- `id`: The token's name in lists, rights and the audit log.
- `token`: The secret text to send as `Authorization: Bearer TOKEN`.
- `access_key_id`, `secret_access_key`: The keys for SQS, if they were asked for.

Statuses:
- 409: The token has a scope, and an upgrade is not finished.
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
- `until_s`, `for_s`: When the ban ends, in seconds since 1970 or from now on. By default it does
  not end.
- `?exact`: If true, `value` may begin or end with a blank. Otherwise that is refused as a mistake.
- `reason`: A note for operators.

# DELETE /v1/bans
Removes a ban. Send the body with which it was added.

Request:
- `kind`, `value`: What is banned.

Statuses:
- 404: There is no such ban.
)md";

inline constexpr std::string_view kProductDescriptions = R"md(
# GET /v1/products
Lists the products, without their secrets.

# GET /v1/products/{product}
Shows a product with its `revision`, and without its secrets. For its keys, see
docs/devices/devices.md.

Statuses:
- 404: There is no such product.

# PUT /v1/products/{product}
Creates or replaces a product. It keeps the restrictions and the `registration.secrets` that the
body does not name. For these and the keys of the body, see docs/devices/devices.md.

Answer:
- `warning`: It names an `allow` that never applies, because it stands behind a `deny` of the same
  topics. A `GET` has it too, and a `PUT` ignores it.

Statuses:
- 409: The product has another revision, it exists though the revision is 0, or a key needs an
  upgrade to be finished.
- 413: The product is larger than 64 KiB.
- 507: The cluster holds as many products, tokens and bans as it can.

# DELETE /v1/products/{product}
Deletes a product that has no devices.

Statuses:
- 404: There is no such product.
- 409: The product still has devices, or it has another revision.

# POST /v1/products/{product}/enable
Lets the devices of a disabled product in again. The rest of the product stays as it is.

Statuses:
- 409: The product is disabled, and has another revision.

# POST /v1/products/{product}/disable
Shuts out all devices of the product. The rest of the product stays as it is.

Statuses:
- 409: The product is enabled, and has another revision.

# POST /v1/products/{product}/rotate
Makes a new secret with which the product's devices register, and shows it once. It works like the
rotation of a device's secret.

Request:
- `grace_s`: How long the previous secret stays valid. The default is one day.
- `again`: The revision before a rotation whose answer was lost.

Statuses:
- 409: The previous secret is still in its grace period, or the product has another revision.
)md";

}  // namespace causeway::api
