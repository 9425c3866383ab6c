// The audit log by HTTP: GET /v1/audit. Inside this module; the API's loop.
#pragma once

#include "gateway/admin/audit/log.h"
#include "gateway/http/routes.h"

namespace causeway::api {

// `log` null: this node has none.
void add_audit_routes(Routes& routes, audit::Log* log);

}  // namespace causeway::api
