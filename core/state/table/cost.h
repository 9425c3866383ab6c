// Measures the cost of applying, in subscriptions and group members that are looked at. The cost
// decides only how work is paced, and never its outcome, so replicas may differ in it
// (docs/decisions/0062-cost-of-a-publish.md). Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "core/base/tagged.h"

namespace causeway::state {

// A leader closes an entry at this cost, and apply attends to other work after as much.
inline constexpr std::uint64_t kApplyCostPerSlice = 65'536;
// A leader brakes its publishers while their unapplied publishes cost this much.
inline constexpr std::uint64_t kApplyCostToBrake = kApplyCostPerSlice / 4;

using SubscriberCountChanges = std::map<std::string, std::int64_t>;  // by filter

// PeerItemCostBySet has the average cost of an item in each other set's last batch.
using PeerItemCostBySet = std::map<GroupId, std::uint64_t>;

struct ApplyCostMeter {
    std::uint64_t total_cost = 0;
    PeerItemCostBySet item_costs;
    // This is called after each kApplyCostPerSlice, within a command, so it must change no state
    // machine.
    std::function<void()> on_cost_slice_end;

    void add_cost(std::uint64_t cost) {
        const bool ends_slice = total_cost % kApplyCostPerSlice + cost >= kApplyCostPerSlice;
        total_cost += cost;
        if (ends_slice && on_cost_slice_end) {
            on_cost_slice_end();
        }
    }
};

}  // namespace causeway::state
