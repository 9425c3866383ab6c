// /v1/backups: a cut of the cluster is taken, read piece by piece, and let go (docs/api.md,
// "Backups"). Admin loop.
#pragma once

#include "cluster/node/node.h"
#include "core/io/http_server.h"

namespace causeway::api {

void answer_backups(io::Loop& loop, node::Node& node, const io::HttpRequest& request,
                    io::HttpResponder responder);

}  // namespace causeway::api
