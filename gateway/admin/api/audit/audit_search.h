// GET /v1/audit/search: the audit logs of all nodes as one list, newest first
// (docs/reference/access-api.md). Admin loop.
#pragma once

#include <functional>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/audit/log.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/routes.h"

namespace causeway::api {

// `log` returns this node's audit log; null: it keeps none. Call before the loop runs. The loop
// must not run after the other arguments are destroyed.
void add_audit_search(io::Loop& loop, Routes& routes, Questions& questions,
                      const registry::Directory& directory, std::function<audit::Log*()> log);

}  // namespace causeway::api
