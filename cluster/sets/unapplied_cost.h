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
        total_ += cost;
        unproposed_ += cost;
    }
    // Call when all that was added is in the log up to `last`.
    void on_proposed(Index last) {
        if (unproposed_ != 0) {
            proposed_.emplace_back(last, std::exchange(unproposed_, 0));
        }
    }
    void on_applied(Index index) {
        for (; !proposed_.empty() && proposed_.front().first <= index; proposed_.pop_front()) {
            total_ -= proposed_.front().second;
        }
    }
    [[nodiscard]] bool is_high() const { return total_ >= state::kSliceCost / 4; }

private:
    std::deque<std::pair<Index, std::uint64_t>> proposed_;  // at most one for each unapplied entry
    std::uint64_t unproposed_ = 0;
    std::uint64_t total_ = 0;
};

}  // namespace causeway::node
