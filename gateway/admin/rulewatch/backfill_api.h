// /v1/rules/backfills, and how far a stream has published (docs/rules/stream-rules.md). Admin loop.
#pragma once

#include "gateway/http/routes.h"
#include "gateway/routing/router/rules_router.h"
#include "gateway/streams/client/client.h"

namespace causeway::rulewatch {

// `streams` and `router` must live while requests come.
void add_backfill_routes(api::Routes& routes, partitions::Client& streams,
                         const router::RulesRouter& router);

}  // namespace causeway::rulewatch
