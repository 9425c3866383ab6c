// Rules with memory in a simulated run (INV-rule-state). The rule engine is not simulated, so three
// rules are written here as the observations that it would make. Beside them, each message goes to
// an outbox that nobody drains. At the end the outputs must be those that keyed::InMemoryRuleState
// makes of these messages.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/message/router.h"
#include "core/state/table/queues.h"

namespace causeway::sim {

class RulesWithMemory final : public Router {
public:
    static constexpr std::string_view kAccepted = "accepted";
    static constexpr std::string_view kOutputs = "outputs";

    // `others` has the rules without memory.
    explicit RulesWithMemory(Router& others) : others_(others) {}

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    std::uint64_t route_recall(std::string_view recall, SetMs now, std::string& outputs) override;
    [[nodiscard]] bool interested(std::string_view topic) const override {
        return topic.starts_with("d/") || others_.interested(topic);
    }

private:
    Router& others_;
};

// The items of the two outboxes, set after set. Empty: all is as it should be.
[[nodiscard]] std::string check_rule_state(const std::vector<state::OutboxItem>& accepted,
                                           const std::vector<state::OutboxItem>& outputs);

}  // namespace causeway::sim
