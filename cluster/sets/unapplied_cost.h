// Sums the cost (publish_costs.h) of the publishes that a leader has taken and not yet applied.
// Every command and every read waits behind them. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "core/base/tagged.h"
#include "core/state/table/cost.h"

namespace causeway::node {

class UnappliedCost {
public:
    void add(std::uint64_t cost) {
        total_cost_ += cost;
        unproposed_cost_ += cost;
    }
    void on_all_proposed_up_to(Index last) {
        if (unproposed_cost_ != 0) {
            cost_by_proposed_entry_.emplace_back(last, std::exchange(unproposed_cost_, 0));
        }
    }
    void on_applied(Index index) {
        for (; !cost_by_proposed_entry_.empty() && cost_by_proposed_entry_.front().first <= index;
             cost_by_proposed_entry_.pop_front()) {
            total_cost_ -= cost_by_proposed_entry_.front().second;
        }
    }
    [[nodiscard]] bool exceeds_brake_threshold() const {
        return total_cost_ >= state::kApplyCostToBrake;
    }

private:
    std::deque<std::pair<Index, std::uint64_t>>
        cost_by_proposed_entry_;  // at most one for each unapplied entry
    std::uint64_t unproposed_cost_ = 0;
    std::uint64_t total_cost_ = 0;
};

}  // namespace causeway::node
