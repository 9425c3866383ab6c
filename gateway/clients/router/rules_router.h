// The Router of this node: evaluates the active rule set for a publish and encodes what it made as
// RouteOutputs. route(), route_event() and interested() are called on the core loop; the others
// on any thread. A set is switched between two messages: each message is evaluated by exactly one
// version.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/message/router.h"
#include "gateway/clients/router/failure_sampler.h"
#include "gateway/clients/router/rule_steps.h"
#include "rules/engine/evaluator.h"
#include "rules/engine/rule_set.h"

namespace causeway::router {

class RulesRouter final : public Router {
public:
    RulesRouter(std::string node_id, std::uint64_t seed);
    // Before the first message. It outlives the last one.
    void set_recorder(trace::Recorder* recorder) { steps_.set_recorder(recorder); }

    // Effect: the next message is evaluated by `rules`; null: by none. Counters start at zero.
    void activate(std::shared_ptr<const rules::RuleSet> rules);
    [[nodiscard]] std::uint64_t version() const;
    // The set that evaluates the next message; null: none.
    [[nodiscard]] std::shared_ptr<const rules::RuleSet> active() const;
    [[nodiscard]] std::vector<rules::RuleStatistics> statistics() const;
    // The ids of the rules that this node does not run any more.
    [[nodiscard]] std::vector<std::string> suspended() const;
    // Effect: `tell` gets some failures, on the core loop, and must not wait. Before the node runs.
    void on_failure(std::function<void(FailedRule)> tell) { tell_ = std::move(tell); }

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    std::uint64_t route_event(const Event& event, SetMs now, std::string& outputs) override;
    [[nodiscard]] EventMask events() const override;
    [[nodiscard]] bool interested(std::string_view topic) const override;

private:
    void adopt() const;
    void tell_failures(const rules::MessageView& message);
    // Effect: fills in what the body and the surroundings say, and evaluates.
    std::uint64_t evaluate(rules::MessageView& message, std::string_view wire_body, SetMs now,
                           std::string& outputs);
    void append(const rules::Output& output, std::string& outputs);

    std::string node_id_;
    Random random_;
    rules::Evaluator evaluator_;
    rules::Evaluation evaluation_;
    mutable FailureSampler sampler_;
    std::function<void(FailedRule)> tell_;
    std::string body_;
    std::string properties_;
    std::string tags_;
    RuleSteps steps_;
    // Core loop: the set in use, a copy of active_ taken when changed_ says so.
    mutable std::shared_ptr<const rules::RuleSet> using_;
    mutable std::atomic<bool> changed_{false};

    // Guards the rest. On the core loop it is taken once per message that some rule wants: 20 ns
    // without contention beside an evaluation of a microsecond.
    mutable std::mutex mutex_;
    std::shared_ptr<const rules::RuleSet> active_;
    mutable std::vector<rules::RuleCounters> counters_;  // of using_
};

}  // namespace causeway::router
