// What the control group's leader does about growth. split_step.h says what comes next, and this
// class adds all that depends on time: when to repeat a step, give up, try again, split a hot set
// and weigh the sets anew. A new leader restarts these waits, and loses nothing else.
//
// Pure: time and reports are given.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/split_step.h"

namespace causeway::node {

// The recorded weights of the sets are replaced when they have been far off for this time.
inline constexpr MonoMs kUpdateWeightsMs = 300'000;

class SplitCoordinator {
public:
    // These values come from ControlOptions, which describes them.
    struct Options {
        MonoMs patience_ms = 30'000;
        MonoMs grow_after_ms = 0;
        std::uint32_t hot_load = kHotLoad;
    };
    struct Actions {
        std::vector<control::Command> commands{};
        std::optional<SplitOrder> order{};
    };

    explicit SplitCoordinator(const Options& options) : options_(options) {}

    // Returns what to propose and order. Call it once a round, with reports of the same moment.
    Actions next_actions(const control::Model& model, const Reports& reports, MonoMs now);
    // Returns whether a split has just made progress, so that the next round should come soon.
    [[nodiscard]] bool wants_quick_round(MonoMs now) const { return now < quick_rounds_until_; }

private:
    // Tracks for how long a value has stayed the same.
    template <typename Value>
    struct ValueAge {
        MonoMs observe(const Value& seen, MonoMs now) {
            if (value != seen) {
                value = seen;
                since = now;
            }
            return now - since;
        }
        std::optional<Value> value{};
        MonoMs since = 0;
    };

    [[nodiscard]] bool should_give_up(const SplitStep& step, const control::Model& model,
                                      const Reports& reports, MonoMs now);
    void grow_if_hot(const control::Model& model, const Reports& reports, MonoMs now, Actions& out);
    void update_weights(const control::Model& model, const Reports& reports, MonoMs now,
                        Actions& out);

    Options options_;
    MonoMs quick_rounds_until_ = 0;
    ValueAge<GroupId> child_;
    ValueAge<std::string> waiting_;
    ValueAge<std::string> sent_;
    ValueAge<std::pair<GrowthStage, control::GiveUp>> trouble_;
    std::int64_t distance_ = 0;  // the least SplitStep::distance during the current trouble
    ValueAge<bool> hot_;
    ValueAge<bool> weights_are_off_;
    MonoMs weigh_at_ = 0;
};

// Returns a log line about how growth has changed, or an empty text if there is nothing to say.
std::string growth_log_line(const control::Growth& before, const control::Model& model);

}  // namespace causeway::node
