// GET /livez and /readyz, by which an orchestrator decides whether to restart a node, and whether
// to send it clients and stop the next one (docs/api.md#probes). Admin loop.
#pragma once

#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "gateway/clients/http/routes.h"
#include "gateway/clients/net/gateway.h"
#include "gateway/program/serve/api_server.h"

namespace causeway::root {

// Effect: `routes` answers both. Before the loop runs; all must live as long as it does.
void add_probes(io::Loop& loop, api::Routes& routes, node::Node& node, net::Gateway& gateway,
                const ApiServer& api);

// The answer to any request while there is no node yet: it is alive, and not ready because of
// `why`.
[[nodiscard]] io::HttpResponse answer_before_start(const io::HttpRequest& request,
                                                   const std::string& why);

// Why the cluster could not yet count on this node if another one stopped, a line each. Pure.
[[nodiscard]] std::vector<std::string> arrears_of(const node::ClusterView& view,
                                                  const std::vector<node::PeerLink>& links);

}  // namespace causeway::root
