// Picks the failures of rules that people get to see: one a second of each rule, and the one that
// suspends it. The others cost a comparison and a count. Pure; one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "rules/engine/message_view.h"
#include "rules/engine/rule_set.h"

namespace causeway::router {

struct FailedRule {
    std::shared_ptr<const rules::RuleSet> set;
    rules::Failure failure;
    std::string topic;  // as it was published, also if the rule ran for a republish of it
    std::string event;  // empty: the rule ran for a message
    std::string client_id;
    std::uint64_t skipped = 0;  // failures of the rule since the last one that was picked
    bool suspends = false;
};

[[nodiscard]] bool is_suspended(const rules::RuleCounters& counters);

class FailureSampler {
public:
    static constexpr std::uint32_t kPerSecondMax = 100;  // of all rules

    // Effect: the failures from now on are those of `set`, which may be null.
    void reset(std::shared_ptr<const rules::RuleSet> set);
    [[nodiscard]] std::vector<FailedRule> pick(std::span<const rules::Failure> failures,
                                               std::span<const rules::RuleCounters> counters,
                                               const rules::MessageView& message, MonoMs now);

private:
    struct OfRule {
        MonoMs next = 0;
        std::uint64_t skipped = 0;
        bool suspended = false;
    };

    std::shared_ptr<const rules::RuleSet> set_;
    std::vector<OfRule> rules_;
    MonoMs second_ends_ = 0;
    std::uint32_t picked_ = 0;  // in the second that ends at `second_ends_`
};

}  // namespace causeway::router
