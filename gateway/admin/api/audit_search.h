// GET /v1/audit/search: the audit logs of all nodes as one list, newest first (docs/api.md, "Audit
// log"). Admin loop.
#pragma once

#include <functional>

#include "gateway/admin/api/questions.h"
#include "gateway/admin/audit/log.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/routes.h"

namespace causeway::api {

// `log` gives that of this node; null: it keeps none. Before the loop runs, which it must not do
// after the others have ended.
void add_audit_search(io::Loop& loop, Routes& routes, Questions& questions,
                      const registry::Directory& directory, std::function<audit::Log*()> log);

}  // namespace causeway::api
