// GET /livez and /readyz, by which an orchestrator decides whether to restart a node, and whether
// to send it clients and stop the next one (docs/reference/monitoring-api.md). Admin loop.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/http/routes.h"
#include "gateway/program/serve/api/api_server.h"

namespace causeway::root {

// Why the node wants no new clients although it could serve them; empty: it wants them.
using Withdrawn = std::function<std::string()>;

using TakeHindrances = absl::AnyInvocable<void(const std::vector<std::string>& lines)>;
// Effect: calls back later with the reasons why the node is not ready, leaving Withdrawn aside.
using CheckReadiness = std::function<void(TakeHindrances)>;

// Effect: adds both probes to `routes`. Call before the loop runs; arguments must live as long.
CheckReadiness add_probes(io::Loop& loop, api::Routes& routes, node::Node& node,
                          net::Gateway& gateway, const ApiServer& api, Withdrawn withdrawn);

// The answer to any request while there is no node yet: it is alive, and not ready because of
// `why`.
[[nodiscard]] io::HttpResponse answer_before_start(const io::HttpRequest& request,
                                                   const std::string& why);

// Why the cluster could not yet count on this node if another one stopped, a line each. A group
// without a leader is among the reasons only if `strict`. Pure.
[[nodiscard]] std::vector<std::string> arrears_of(const node::ClusterView& view,
                                                  const std::vector<node::PeerLink>& links,
                                                  bool strict = true);

// Why this node is not whole or has no room, a line each. With `excuses_full_cluster`, a low disk
// is no reason if no other core node has room, because clients must then drain the backlog
// somewhere. Pure.
[[nodiscard]] std::vector<std::string> lacks_of(const node::ClusterView& view,
                                                bool excuses_full_cluster);

// Whether some sets do not serve this node, and yet no other node can be better for clients. Pure.
[[nodiscard]] bool is_as_good_as_any(const node::ClusterView& view,
                                     const std::vector<node::SetStatus>& sets);

}  // namespace causeway::root
