// What the OpenAPI file and the manual say of the routes for the sealing of secrets.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::sealing {

inline constexpr std::string_view kSealingDescriptions = R"md(
# GET /v1/sealing
Shows how far the sealing of secrets (encryption at rest) has come, as `causeway sealing status`
does. See docs/operate/sealing.md.

Answer:
- `state`: It is `off`, `waiting`, `sealing` or `sealed`.
- `key`, `needed_keys`: The id of the key that seals, and the ids of all keys that are still needed.
- `nodes`: Each has its `name`, whether it `answers`, the ids of its `keys`, and as `leftovers` the
  files that the hub neither reads nor seals.
- `waits`: What the cluster waits for.
)md";

}  // namespace causeway::sealing
