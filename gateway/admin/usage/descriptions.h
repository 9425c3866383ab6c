// What the OpenAPI file and the manual say of the routes for usage and quotas.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::usage {

inline constexpr std::string_view kUsageDescriptions = R"md(
# GET /v1/usage
Shows the budgets and the owners that use them, the largest first. A set reports at most 4,096
owners: those that have quotas, and the largest of the others. See docs/operate/quotas.md.

Request:
- `?owner`: Only this owner. The key of a device stands for its product.
- `?limit`: How many owners to return. The default is 1,000.

Answer:
- `budgets`: Each has its name as `budget`, and `used` and `limit` over all sets. `fullest_percent`
  is that of the `fullest_set`. A budget without a limit lacks the last three.
- `owners`: Each has its `holdings`, its `quota`, and its name as `owner`, which is empty for what
  has no owner. A token has its `description`. `gone` marks a product or token that does not exist.
- `holdings` of an owner: Those nearest to a quota or a limit come first. Each has a `budget` and
  what is `used` of it. It may have a `quota`, a `device_quota`, and the `largest` member with
  `largest_used`.
- `connections` of an owner: An owner has this key if it has any, with its `busiest_node` and
  `busiest_node_connections`. For a token they are those of Kafka, and with a quota of connections
  also its requests in flight.
- `more`: Whether there are further owners.
- `missing_sets`, `missing_nodes`: These did not answer, and the sums lack them.
- `splitting`: It is true while a set that has split still counts what it has given away.

# GET /v1/quotas
Lists all quotas.

# GET /v1/quotas/{owner}
Shows the quota of a product or a token, with its `owner` and its `revision`. For the limits in it,
see docs/operate/quotas.md.

Statuses:
- 404: The owner has no quota.

# PUT /v1/quotas/{owner}
Creates a quota (201), or changes it (200). A limit that is left out stays, and `null` lifts it.
A quota without any limit is deleted (200).
For the limits in the body, see docs/operate/quotas.md.

    PUT /v1/quotas/thermo {"connections": 5000, "per_device": {"retained_messages": 100}}

Statuses:
- 404: There is no such product or token.
- 409: The quota has another revision.
- 507: There are already 1,024 quotas.

# DELETE /v1/quotas/{owner}
Deletes a quota.

Statuses:
- 404: The owner has no quota.
- 409: The quota has another revision.
)md";

}  // namespace causeway::usage
