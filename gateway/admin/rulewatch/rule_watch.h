// What operators see of rules and sinks at work: the failures of rules in the log and at
// /v1/rules/failures, their state, the canary, and /v1/sinks (docs/rules/watching-rules.md). Admin
// loop, which must not run after this object has ended.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/calls/set_client.h"
#include "rules/engine/rule_set.h"
#include "rules/runner/sink_health.h"

namespace causeway::api {
class Questions;
class Routes;
}  // namespace causeway::api
namespace causeway::node {
class Node;
}
namespace causeway::router {
class RulesRouter;
}

namespace causeway::rulewatch {

// The sinks of this node.
struct OwnSinks {
    std::function<void(rules::TakeHealth)> health;
    std::function<void(const std::string& sink)> retry_now;
};

// Effect: the router, sinks and queues also serve this rule set as a canary. Null ends the canary.
using TryCanary = std::function<void(std::shared_ptr<const rules::RuleSet>, std::uint32_t share)>;

class RuleWatch {
public:
    // Construct before the node runs. `warn` takes lines for the program's log.
    RuleWatch(io::Loop& loop, router::RulesRouter& router,
              std::function<void(const std::string&)> warn);
    ~RuleWatch();
    RuleWatch(const RuleWatch&) = delete;
    RuleWatch& operator=(const RuleWatch&) = delete;

    // Call before the loop runs.
    void attach(node::Node& node, std::function<SetClient&()> sets, api::Routes& routes,
                api::Questions& questions, OwnSinks sinks, TryCanary try_canary);
    // Effect: notes that this node has activated `version` of the cluster's rules, and may lead
    // sets. Call after attach().
    void activated(std::uint64_t version);
    // Call after the node has stopped, and before it is destroyed.
    void detach();

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

}  // namespace causeway::rulewatch
