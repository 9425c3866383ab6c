// More sets and more replicas by HTTP (docs/reference/cluster-api.md). Part of the API's loop;
// inside this module.
#pragma once

#include <string>

#include "cluster/members/growth.h"
#include "cluster/node/node.h"
#include "gateway/http/routes.h"

namespace causeway::api {

void add_growth_routes(Routes& routes, node::Node& node);

// Where growth stands, as one line for people.
[[nodiscard]] std::string growth_line(const node::GrowthProgress& progress);

}  // namespace causeway::api
