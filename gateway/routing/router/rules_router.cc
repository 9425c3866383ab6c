#include "gateway/routing/router/rules_router.h"

#include <algorithm>
#include <utility>

namespace causeway::router {
namespace {

void add_counts(std::vector<rules::ActionCounters>& sum,
                const std::vector<rules::ActionCounters>& one) {
    sum.resize(std::max(sum.size(), one.size()));
    for (std::size_t i = 0; i < one.size(); ++i) {
        sum[i].sent += one[i].sent;
        sum[i].failed += one[i].failed;
        sum[i].cut += one[i].cut;
    }
}

void add_counts(rules::RuleCounters& sum, const rules::RuleCounters& one) {
    using Counters = rules::RuleCounters;
    for (const auto count :
         {&Counters::matched, &Counters::passed, &Counters::no_result, &Counters::failed,
          &Counters::cut, &Counters::suspended, &Counters::remembered, &Counters::recalled,
          &Counters::outputs, &Counters::not_json, &Counters::number_as_text, &Counters::unborn}) {
        sum.*count += one.*count;
    }
    for (std::size_t i = 0; i < one.failed_by_reason.size(); ++i) {
        sum.failed_by_reason[i] += one.failed_by_reason[i];
    }
    add_counts(sum.actions, one.actions);
    add_counts(sum.error_actions, one.error_actions);
    sum.over_budget_in_row = std::max(sum.over_budget_in_row, one.over_budget_in_row);
}

// Both are of the same rule set, unless one of them is empty.
void add_counts(std::vector<rules::RuleStatistics>& sum, std::vector<rules::RuleStatistics> one) {
    if (sum.empty()) {
        sum = std::move(one);
        return;
    }
    for (std::size_t i = 0; i < std::min(sum.size(), one.size()); ++i) {
        add_counts(sum[i].counters, one[i].counters);
    }
}

}  // namespace

Router& RulesRouter::add_lane() {
    const std::lock_guard lock(mutex_);
    LaneRouter& lane =
        lanes_.emplace_back(node_id_, seeds_.next(), limits_,
                            NodeParts{features_of_, &qos0_refusals_, has_presence_events_});
    lane.set_recorder(recorder_);
    lane.on_failure(tell_);
    lane.activate(active_);
    return lane;
}

void RulesRouter::activate(const Set& rules) {
    const std::lock_guard lock(mutex_);
    active_ = rules;
    for (LaneRouter& lane : lanes_) {
        lane.activate(rules);
    }
}

void RulesRouter::try_canary(const Set& rules, std::uint32_t share) {
    const std::lock_guard lock(mutex_);
    for (LaneRouter& lane : lanes_) {
        lane.try_canary(rules, share);
    }
}

void RulesRouter::confirm_streams(const Set& rules, const std::set<std::string>& waiting) {
    const std::lock_guard lock(mutex_);
    for (LaneRouter& lane : lanes_) {
        lane.confirm_streams(rules, waiting);
    }
}

RulesRouter::Set RulesRouter::active() const {
    const std::lock_guard lock(mutex_);
    return active_;
}

std::vector<rules::RuleStatistics> RulesRouter::statistics() const {
    const std::lock_guard lock(mutex_);
    std::vector<rules::RuleStatistics> sum;
    for (const LaneRouter& lane : lanes_) {
        add_counts(sum, lane.statistics());
    }
    return sum;
}

CanaryCounts RulesRouter::canary_counts() const {
    const std::lock_guard lock(mutex_);
    CanaryCounts sum;
    for (const LaneRouter& lane : lanes_) {
        CanaryCounts one = lane.canary_counts();
        sum.messages += one.messages;
        add_counts(sum.canary, std::move(one.canary));
        add_counts(sum.active, std::move(one.active));
    }
    return sum;
}

std::uint64_t RulesRouter::untaken_recalls() const {
    const std::lock_guard lock(mutex_);
    std::uint64_t sum = 0;
    for (const LaneRouter& lane : lanes_) {
        sum += lane.untaken_recalls();
    }
    return sum;
}

std::vector<std::string> RulesRouter::suspended() const {
    std::vector<std::string> ids;
    for (rules::RuleStatistics& rule : statistics()) {
        if (is_suspended(rule.counters)) {
            ids.push_back(std::move(rule.id));
        }
    }
    return ids;
}

std::map<std::string, std::uint32_t> RulesRouter::failing(std::uint64_t wall_ms) const {
    const std::lock_guard lock(mutex_);
    std::map<std::string, std::uint32_t> percents;
    for (const LaneRouter& lane : lanes_) {
        for (const rules::RuleStatistics& rule : lane.statistics()) {
            if (const std::uint32_t percent = rule.counters.lately.percent(wall_ms)) {
                percents[rule.id] = std::max(percents[rule.id], percent);
            }
        }
    }
    return percents;
}

}  // namespace causeway::router
