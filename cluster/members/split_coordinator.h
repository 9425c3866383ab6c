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

// The recorded weights are replaced when they have been far off for so long.
inline constexpr MonoMs kReweighMs = 300'000;

class SplitCoordinator {
public:
    // As in ControlOptions.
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

    // Call once a round, with reports that were asked for at the same moment.
    Actions next(const control::Model& model, const Reports& reports, MonoMs now);
    // Whether a split has just made progress, so that the next round should come soon.
    [[nodiscard]] bool hurries(MonoMs now) const { return now < hurry_until_; }

private:
    // For how long a value has been the same.
    template <typename Value>
    struct Lasting {
        MonoMs see(const Value& seen, MonoMs now) {
            if (value != seen) {
                value = seen;
                since = now;
            }
            return now - since;
        }
        std::optional<Value> value{};
        MonoMs since = 0;
    };

    [[nodiscard]] bool is_hopeless(const SplitStep& step, const control::Model& model,
                                   const Reports& reports, MonoMs now);
    void grow_if_hot(const control::Model& model, const Reports& reports, MonoMs now, Actions& out);
    void reweigh(const control::Model& model, const Reports& reports, MonoMs now, Actions& out);

    Options options_;
    MonoMs hurry_until_ = 0;
    Lasting<GroupId> child_;
    Lasting<std::string> waiting_;
    Lasting<std::string> sent_;
    Lasting<std::pair<GrowthStage, control::GiveUp>> trouble_;
    std::int64_t distance_ = 0;  // the least SplitStep::distance during the current trouble
    Lasting<bool> hot_;
    Lasting<bool> misweighed_;
    MonoMs weigh_at_ = 0;
};

// A line for the program's log about how growth has changed; empty: nothing to say.
std::string growth_news(const control::Growth& before, const control::Model& model);

}  // namespace causeway::node
