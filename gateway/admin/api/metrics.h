// GET /metrics: what the node and the gateway count, in the Prometheus text format. Pure.
#pragma once

#include <string>

#include "cluster/node/node.h"
#include "gateway/admin/api/guard.h"
#include "gateway/admin/api/register_api.h"
#include "gateway/clients/net/shard.h"
#include "gateway/clients/push/status.h"

namespace causeway::api {

// Who was refused at the API's door, and what devices registered.
std::string render_access(const RefusedCounters& refused, const RegisterCounters& registered);
std::string render_push(const push::Status& push);
std::string render_metrics(const node::NodeStatus& node, const net::ShardStatus& gateway);

}  // namespace causeway::api
