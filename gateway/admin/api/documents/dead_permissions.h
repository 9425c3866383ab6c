// Finds an "allow" that can never apply, because the first permission that applies decides. Inside
// this module. Pure; any thread.
#pragma once

#include <vector>

#include "gateway/access/auth/permission.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

// Effect: if one "deny" covers all that a later "allow" says of one of its topics, `shown` gets a
// "warning" that names both. Other overlaps are not looked for.
void warn_of_dead_permission(const std::vector<auth::Permission>& permissions, Json& shown);

}  // namespace causeway::api
