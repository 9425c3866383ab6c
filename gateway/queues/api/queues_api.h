// The routes of queues (docs/reference/queue-api.md), fan-out topics (docs/apps/topics.md) and SQS
// (docs/apps/sqs.md). The definitions hold the rights, so the Authorizer only identifies the
// caller. One loop.
#pragma once

#include <functional>
#include <memory>

#include "gateway/http/authorizer.h"
#include "gateway/queues/api/marking.h"
#include "gateway/queues/client/client.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

// This struct and its parts must live while `client` has requests in flight.
struct QueuesApi {
    io::Loop& loop;
    queues::Client& client;
    const Submitter& submitter;
    Authorizer& authorizer;
    std::function<std::shared_ptr<const rules::RuleSet>()> active_rules;  // null: none
    Marking& marking;
};

void add_queue_routes(const QueuesApi& api, Routes& routes);
void add_topic_routes(const QueuesApi& api, Routes& routes);
void add_sqs_routes(const QueuesApi& api, Routes& routes);

}  // namespace causeway::api
