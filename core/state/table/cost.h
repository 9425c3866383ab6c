// What applying costs, counted in subscriptions and group members that are looked at. The cost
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
inline constexpr std::uint64_t kSliceCost = 65'536;

// WidthChanges says by how much each filter's number of subscriptions has changed.
using WidthChanges = std::map<std::string, std::int64_t>;

// ItemCosts has the average cost of an item in each other set's last batch.
using ItemCosts = std::map<GroupId, std::uint64_t>;

struct CostMeter {
    std::uint64_t spent = 0;
    ItemCosts item_costs;
    // Called after each kSliceCost, in the middle of a command, so it must change no state machine.
    std::function<void()> on_slice;

    void spend(std::uint64_t cost) {
        const bool ends_slice = spent % kSliceCost + cost >= kSliceCost;
        spent += cost;
        if (ends_slice && on_slice) {
            on_slice();
        }
    }
};

}  // namespace causeway::state
