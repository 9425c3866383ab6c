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
inline constexpr MonoMs kStaleSetWeightsMsMax = 300'000;

class SplitCoordinator {
public:
    // These values come from ControlOptions, which describes them.
    struct Options {
        MonoMs give_up_stalled_split_after_ms = 30'000;
        MonoMs split_overloaded_after_ms = 0;
        std::uint32_t hot_load_permille = kHotLoadPermille;
    };
    struct Actions {
        std::vector<control::Command> commands{};
        std::optional<SplitOrder> order{};
    };

    explicit SplitCoordinator(const Options& options) : options_(options) {}

    // Returns what to propose and order. Call it once a round, with reports of the same moment.
    Actions next_actions(const control::Model& model, const Reports& reports, MonoMs now);
    // Returns whether a split has just made progress, so that the next round should come soon.
    [[nodiscard]] bool wants_frequent_reports(MonoMs now) const {
        return now < frequent_reports_until_;
    }

private:
    template <typename Value>
    struct UnchangedDuration {
        MonoMs age_ms_of(const Value& seen, MonoMs now) {
            if (value != seen) {
                value = seen;
                since = now;
            }
            return now - since;
        }
        std::optional<Value> value{};
        MonoMs since = 0;
    };

    [[nodiscard]] bool should_abandon_split(const SplitStep& step, const control::Model& model,
                                            const Reports& reports, MonoMs now);
    void request_split_if_set_overloaded(const control::Model& model, const Reports& reports,
                                         MonoMs now, Actions& out);
    void update_set_weights(const control::Model& model, const Reports& reports, MonoMs now,
                            Actions& out);

    Options options_;
    MonoMs frequent_reports_until_ = 0;
    UnchangedDuration<GroupId> current_split_age_;
    UnchangedDuration<std::string> wait_reason_age_;
    UnchangedDuration<std::string> last_sent_step_age_;
    UnchangedDuration<std::pair<GrowthStage, control::GiveUp>> give_up_reason_age_;
    std::int64_t least_left_in_stage_ = 0;
    UnchangedDuration<bool> set_overloaded_duration_;
    UnchangedDuration<bool> stale_weights_age_;
    MonoMs next_set_weights_check_at_ = 0;
};

// Returns a log line about how growth has changed, or an empty text if there is nothing to say.
std::string growth_log_line(const control::Growth& before, const control::Model& model);

}  // namespace causeway::node
