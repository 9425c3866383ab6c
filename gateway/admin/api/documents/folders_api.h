// Which objects each folder of `causeway apply` manages, by HTTP. The hub keeps these records as
// documents of the control group, and does not act on them. The API's loop.
#pragma once

#include "cluster/node/node.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/routes.h"

namespace causeway::api {

void add_folder_routes(Routes& routes, node::Node& node, const registry::Directory& directory);

}  // namespace causeway::api
