// Quotas and usage by HTTP (docs/operate/quotas.md). The API's loop.
#pragma once

#include <string_view>

#include "cluster/node/node.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/admin/usage/node_use.h"
#include "gateway/calls/set_client.h"
#include "gateway/http/routes.h"

namespace causeway::usage {

// All must outlive the requests.
void add_routes(api::Routes& routes, node::Node& node, const registry::Directory& directory,
                SetClient& sets, const NodeUse& node_use);

// Whether the owner is a product or a token that the documents lack.
[[nodiscard]] bool is_gone(const control::Documents& documents, std::string_view owner);

}  // namespace causeway::usage
