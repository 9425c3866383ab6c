// The door to everything below /v1/queues/ (docs/queue-api.md): routes, rights and the audit log.
// Rights stand in the queue's definition, so this asks the Guard only who is there. Inside this
// module; the API's loop.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "gateway/admin/api/guard.h"
#include "gateway/admin/api/marking.h"
#include "gateway/clients/queues/client.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

// It and its parts must live while the client has requests under way.
struct QueuesApi {
    static constexpr std::string_view kRoot = "/v1/queues/";

    // Effect: answers a request whose path begins with kRoot.
    void handle(io::HttpRequest http, io::HttpResponder responder, std::string_view peer) const;

    queues::Client& client;
    const Submitter& submitter;
    Guard& guard;
    std::function<std::shared_ptr<const rules::RuleSet>()> active_rules;  // null: none
    Marking& marking;
};

}  // namespace causeway::api
