// Gives the node the queues that rule files declare, and tells the router which of their streams
// are confirmed. Nobody is there to confirm a change of rules_dir, so a retention from there waits
// while it would delete something at once. An operator confirms it by setting the same value
// through the API. Admin loop.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/apps/rule_deletions.h"
#include "gateway/program/serve/files/standing.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::root {

class DeclaredQueues {
public:
    using Set = std::shared_ptr<const rules::RuleSet>;

    // Without an API nothing can be counted or confirmed, and so nothing waits.
    DeclaredQueues(io::Loop& loop, router::RulesRouter& router, bool has_api);

    // Effect: declares the queues of `set`, and those that only `canary` has, which may be null.
    // `own_files`: the set is from rules_dir. A version of the cluster was confirmed as a whole.
    void use(node::Node& node, Set set, Set canary, bool own_files);
    // `apps` must live for as long as the loop runs.
    void count_with(api::Apps& apps) { apps_ = &apps; }
    // It has one entry while a declaration is known to wait for an operator.
    [[nodiscard]] std::vector<Standing> standings() const;

private:
    using Kind = api::RuleDeletion::Kind;
    using Names = std::set<std::pair<Kind, std::string>>;

    void declare();
    void count();
    void take(const api::RuleDeletions& found);

    router::RulesRouter& router_;
    bool has_api_;
    io::Timer timer_;
    node::Node* node_ = nullptr;
    api::Apps* apps_ = nullptr;
    Set set_;
    Set canary_;
    std::uint64_t uses_ = 0;  // A count is of the use() before it.
    Names unconfirmed_;
    Names reported_;  // those of them that are known to hold older messages
};

}  // namespace causeway::root
