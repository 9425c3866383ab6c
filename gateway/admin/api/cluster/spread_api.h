// Spread prefixes by HTTP (docs/reference/cluster-api.md). Part of the API's loop;
// inside this module.
#pragma once

#include <functional>
#include <string_view>

#include "core/message/spread.h"
#include "gateway/calls/set_client.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {

// `sets` must outlive the requests.
void add_spread_routes(Routes& routes, SetClient& sets);

// The answer to GET /v1/cluster/spread.
[[nodiscard]] Json spread_json(const Gathered<SpreadView>& all,
                               const std::function<GroupId(std::string_view)>& owner_of);

}  // namespace causeway::api
