// What the OpenAPI file and the manual say of the routes that erase devices.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::erasure {

inline constexpr std::string_view kErasureDescriptions = R"md(
# POST /v1/devices/{product}/{device}/erase
Removes a device and all that the hub keeps of it, as `causeway device erase` does. The device need
not have a record any more, so the request can be repeated. See docs/devices/erasure.md.

Request:
- `now`: The nodes begin at once to remove the bytes from their files, and not within an hour.

Answer:
- `matched`, `erased`: How many devices were meant, and how many are erased.
- `failed`, `failures`: How many are not erased, each with the reason.
- `removed`: How many `records`, `sessions`, `retained` messages, keys of rules and rows of jobs
  were found. Shadows, commands and the history go with the record.
- `revoked`, `barred`: How many certificates were revoked, and how many devices may not return by
  themselves.
- `erasure`, `due_ms`: The number of this erasure for `GET /v1/erasure`, and when the nodes begin to
  remove its bytes.
- `not_reached`: What may still hold data of the devices. Each has `what` it is, perhaps a `name`,
  and in `until` when that ends. A stream with a retention has that date in `ends_ms`.
- `next`: Only of a search. It is the `after` of the next request.

Statuses:
- 404: There is neither such a device nor such a product.
- 409: Somebody has changed the device meanwhile, or an upgrade is not finished.
- 503: The erasure is not finished, and the device may be disabled. Repeat the request.

# POST /v1/devices/erase
Erases the devices that a search finds, up to 500 in one request. Repeat it with `after` until there
is no `next`. The answer is that of `POST /v1/devices/{product}/{device}/erase`.

Request:
- `?product`, `?prefix`, `?search`, `?tag`, `?reported`, `?desired`, `?shadow`, `?enabled`,
  `?online`, `?seen`, `?seen_since`, `?not_seen_since`, `?expires_within`, `?issuer`, `?all`,
  `?gateway`, `?max`, `?after`: As for `POST /v1/devices/disable`.
- `now`: The nodes begin at once to remove the bytes from their files, and not within an hour.
)md";

inline constexpr std::string_view kScrubDescriptions = R"md(
# GET /v1/erasure
Shows whether the bytes of erased devices have left the nodes' files, as `causeway device erasure`
does.

Answer:
- `erasure`: The number of the latest erasure, or 0. Numbers rise, with gaps.
- `scrubbed`: The bytes of all erasures up to this number have left every node.
- `due_ms`: When the nodes begin, or began, if some are not done.
- `nodes`: Each has its `name`, whether it `answers`, its own `scrubbed`, and what it `waits` for.
)md";

}  // namespace causeway::erasure
