// The Router of one lane: evaluates the active rule set for a publish and encodes what it made as
// RouteOutputs. The functions of Router are called on the lane's loop; the others on any thread. A
// set is switched between two messages: each message is evaluated by exactly one version. A canary
// takes the place of the active set for a share of the clients.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/message/router.h"
#include "gateway/routing/router/failure_sampler.h"
#include "gateway/routing/router/qos0_refusals.h"
#include "gateway/routing/router/rule_steps.h"
#include "rules/engine/evaluator.h"
#include "rules/engine/rule_set.h"
#include "rules/sink/delivery_ids.h"

namespace causeway::router {

// Of a canary's share of the clients: all of them.
inline constexpr std::uint32_t kWholeShare = 10'000;

// What a canary has made of its messages, and what the active set would have made of the same.
struct CanaryCounts {
    std::uint64_t messages = 0;
    std::vector<rules::RuleStatistics> canary;
    std::vector<rules::RuleStatistics> active;
};

// What the routers of one node share. It is used on the lanes' loops.
struct NodeParts {
    shadow::FeaturesOf features_of{};
    Qos0Refusals* refusals = nullptr;  // outlives the routers; null: none are remembered
    std::function<bool()> has_presence_events{};  // whether any product has; null: none has
};

class LaneRouter final : public Router {
public:
    using Set = std::shared_ptr<const rules::RuleSet>;

    LaneRouter(std::string node_id, std::uint64_t seed, const rules::EvalLimits& limits = {},
               NodeParts parts = {});
    // Before the first message. It outlives the last one.
    void set_recorder(trace::Recorder* recorder) { steps_.set_recorder(recorder); }

    // Effect: the next message is evaluated by `rules`; null: by none. Counters start at zero, and
    // a canary ends.
    void activate(Set rules);
    // Effect: `rules` evaluates the messages of that share of the clients, chosen by a hash of
    // their ids. Null: the canary ends. Precondition otherwise: a set is active.
    void try_canary(Set rules, std::uint32_t share);
    // Effect: the streams that this set declares count as confirmed, except those in `waiting`.
    // Those of any other active set do not (streaming::Declare::unconfirmed).
    void confirm_streams(Set rules, std::set<std::string> waiting);
    [[nodiscard]] std::uint64_t version() const;
    [[nodiscard]] std::vector<rules::RuleStatistics> statistics() const;
    [[nodiscard]] CanaryCounts canary_counts() const;
    // Timers and messages whose rule was removed or changed, or is not known here yet.
    [[nodiscard]] std::uint64_t untaken_recalls() const {
        return untaken_.load(std::memory_order_relaxed);
    }
    // Effect: `tell` gets some failures, on the lane's loop, and must not wait. Before the node
    // runs.
    void on_failure(std::function<void(FailedRule)> tell) { tell_ = std::move(tell); }

    // Effect: one rule without memory runs for a message of the past, and is never suspended.
    // False: it has failed. A router that is used for this serves no lane.
    bool route_alone(const Set& set, std::uint32_t rule, const Publish& publish, SetMs at,
                     std::string& outputs);

    std::uint64_t route(const Publish& publish, SetMs now, std::string& outputs) override;
    std::uint64_t route_event(const Event& event, SetMs now, std::string& outputs) override;
    std::uint64_t route_recall(std::string_view recall, SetMs now, std::string& outputs) override;
    std::uint64_t route_again(std::string_view bytes, std::string_view body, SetMs now,
                              std::string& outputs) override;
    void note_refused_qos0(std::string_view client_id, std::string_view outputs,
                           MonoMs now) override {
        if (parts_.refusals != nullptr) {
            parts_.refusals->add(client_id, outputs, now);
        }
    }
    void note_unserved(std::string_view client_id, std::string_view topic, MonoMs now) override {
        if (parts_.refusals != nullptr) {
            parts_.refusals->add_unserved(client_id, topic, now);
        }
    }
    void keep_to_level(std::uint32_t level) override { level_ = level; }
    [[nodiscard]] std::vector<std::string> declarations() const override;
    [[nodiscard]] std::uint64_t generation() const override;
    [[nodiscard]] bool has_streams() const override;
    [[nodiscard]] EventMask events() const override;
    [[nodiscard]] bool reads_messages() const override;
    [[nodiscard]] bool interested(std::string_view topic) const override;

private:
    // A set as the lane uses it.
    struct InUse {
        InUse() = default;
        explicit InUse(Set rules);

        Set set;
        std::vector<rules::RuleCounters> counters;
        FailureSampler sampler;
    };

    void adopt() const;
    InUse& in_charge_of(const rules::MessageView& message);
    // Effect: fills in what the body and the surroundings say, and evaluates.
    std::uint64_t evaluate(rules::MessageView& message, std::string_view wire_body, SetMs now,
                           std::string& outputs);
    // `recall`: null for a message or an event. `again`: null unless it is for a redrive.
    std::uint64_t run(InUse& rules, const rules::MessageView& message, const keyed::DeferredRun* recall,
                      rules::EvalContext context, std::string& outputs,
                      const rules::RunAgain* again = nullptr);
    void count(InUse& rules, const rules::MessageView& message, const keyed::DeferredRun* recall,
               const rules::EvalContext& context);
    void append(const rules::Output& output, SetMs now, std::string& outputs);

    std::string node_id_;
    Random random_;
    rules::DeliveryIds ids_;
    std::uint32_t level_ = kLevel;
    std::uint32_t only_rule_ = rules::EvalContext::kAllRules;
    rules::Evaluator evaluator_;
    rules::Evaluation evaluation_;
    std::function<void(FailedRule)> tell_;
    NodeParts parts_;
    // So that a message allocates nothing.
    struct {
        std::string body;
        std::string properties;
        std::string tags;
        std::string sub_device;  // its key, or its gateway as in DeviceFacts::tags
    } scratch_{};
    RuleSteps steps_;
    std::atomic<std::uint64_t> untaken_{0};
    mutable std::atomic<bool> changed_{false};

    // Guards the rest. On the lane's loop it is taken once per message that some rule wants: 20 ns
    // without contention beside an evaluation of a microsecond.
    mutable std::mutex mutex_;
    mutable struct {
        Set active;
        Set canary;
        std::uint32_t share = 0;
        bool activated = false;  // since adopt()
        Set confirmed;
        std::set<std::string> waiting;
        std::vector<Set> formers;  // the last few that had memory, the newest first
    } wanted_{};
    // Only the lane's loop writes these, when changed_ says so, and reads them without the lock.
    mutable InUse using_;
    mutable struct {
        InUse canary;
        InUse compared;  // the active set on the canary's messages; its outputs are dropped
        std::uint32_t share = 0;
        std::uint64_t tried = 0;
    } trial_{};
    InUse former_;  // the former set that has last taken a recall
    mutable std::uint64_t generation_ = 0;
    mutable bool has_streams_ = false;
};

}  // namespace causeway::router
