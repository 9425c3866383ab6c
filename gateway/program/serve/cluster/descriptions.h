// What the OpenAPI file and the manual say of the routes for rebalancing. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::root {

inline constexpr std::string_view kRebalanceDescriptions = R"md(
# GET /v1/cluster/rebalance
Shows how the clients are divided among the gateways.

Answer:
- `gateways`: Each has its `node`, its `clients`, and whether it is `rebalancing`. A gateway that is
  leaving, would not be ready anyway, or does not answer is left out.

# POST /v1/cluster/rebalance
Makes the gateways that have more clients than the mean send their surplus away, so that a load
balancer leads those clients to the others. It answers like the GET once that has begun. See
docs/operate/balancers.md.

Request:
- `clients_per_s`: The rate of all gateways together. The default is `leave.clients_per_s`.

# POST /v1/cluster/rebalance/cancel
Stops a rebalance, and answers like `GET /v1/cluster/rebalance`.
)md";

}  // namespace causeway::root
