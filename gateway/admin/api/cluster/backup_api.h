// /v1/backups: a cut of the cluster is taken, read piece by piece, and let go
// (docs/reference/cluster-api.md). Admin loop.
#pragma once

#include "cluster/node/node.h"
#include "gateway/http/routes.h"

namespace causeway::api {

void add_backup_routes(Routes& routes, node::Node& node);

}  // namespace causeway::api
