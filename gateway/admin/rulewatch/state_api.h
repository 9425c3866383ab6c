// /v1/rules/state: what rules with memory keep, read from the leaders of all sets, and forgetting
// it. Admin loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/io/http_server.h"
#include "core/io/loop.h"
#include "core/keyed/model.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/calls/set_client.h"
#include "gateway/http/routes.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::node {
class Node;
}

namespace causeway::rulewatch {

class StateApi {
public:
    // `sets` gives the client of the API, and is called only for its requests.
    StateApi(std::function<SetClient&()> sets, const router::RulesRouter& router)
        : sets_(std::move(sets)), router_(router) {}

    void list(api::Call& call);
    void erase(const io::HttpRequest& request, io::HttpResponder responder);

private:
    void forget(const std::string& rule, const std::optional<std::string>& key,
                io::HttpResponder responder);

    std::function<SetClient&()> sets_;
    const router::RulesRouter& router_;
};

}  // namespace causeway::rulewatch
