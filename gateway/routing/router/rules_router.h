// The rules of this node: it gives every lane's router the same rule set and canary, and adds up
// what they have counted. Any thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/routing/router/lane_router.h"

namespace causeway::router {

class RulesRouter {
public:
    using Set = LaneRouter::Set;

    RulesRouter(std::string node_id, std::uint64_t seed, const rules::EvalLimits& limits = {})
        : node_id_(std::move(node_id)), limits_(limits), seeds_(seed) {}
    // Call these setters before the first lane is added. The callbacks run on the lanes' loops.
    void set_recorder(trace::Recorder* recorder) { recorder_ = recorder; }
    void on_failure(std::function<void(FailedRule)> tell) { tell_ = std::move(tell); }
    void set_features(shadow::FeaturesOf features_of) { features_of_ = std::move(features_of); }
    void set_presence(std::function<bool()> has_events) {
        has_presence_events_ = std::move(has_events);
    }
    [[nodiscard]] const shadow::FeaturesOf& features_of() const { return features_of_; }
    [[nodiscard]] Qos0Refusals& qos0_refusals() { return qos0_refusals_; }
    // Returns the router of one more lane, with the active rule set. Call it before any canary.
    Router& add_lane();

    // The functions below do for all lanes what their namesakes in LaneRouter do for one.
    void activate(const Set& rules);
    void try_canary(const Set& rules, std::uint32_t share);
    void confirm_streams(const Set& rules, const std::set<std::string>& waiting);
    [[nodiscard]] Set active() const;
    [[nodiscard]] std::vector<rules::RuleStatistics> statistics() const;
    [[nodiscard]] CanaryCounts canary_counts() const;
    [[nodiscard]] std::uint64_t untaken_recalls() const;
    // The ids of the rules that some lane does not run any more.
    [[nodiscard]] std::vector<std::string> suspended() const;
    // The rules that fail for a share of their messages, with the percent in the worst lane.
    [[nodiscard]] std::map<std::string, std::uint32_t> failing(std::uint64_t wall_ms) const;

private:
    std::string node_id_;
    rules::EvalLimits limits_;
    trace::Recorder* recorder_ = nullptr;
    std::function<void(FailedRule)> tell_;
    shadow::FeaturesOf features_of_;
    std::function<bool()> has_presence_events_;
    Qos0Refusals qos0_refusals_;
    mutable std::mutex mutex_;  // Guards the rest, so that sums are of one rule set.
    Random seeds_;
    Set active_;
    std::deque<LaneRouter> lanes_;
};

}  // namespace causeway::router
