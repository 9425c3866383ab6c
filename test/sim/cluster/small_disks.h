// The disks of a run whose backlog is always near the most that a disk may hold. The capacity of
// each is a drawn multiple of the largest tables that the founding sets have now, so a snapshot
// seldom fits beside the table that it replaces. The log has room of its own. node_room.cc has what
// a node does about it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

#include "core/base/random.h"
#include "core/base/tagged.h"

namespace causeway::sim {

class SmallDisks {
public:
    explicit SmallDisks(std::uint64_t seed) : random_(seed) {}

    // The node's table of the set has this size.
    void note(NodeId node, GroupId set, std::uint64_t bytes) { sizes_[set][node] = bytes; }
    [[nodiscard]] std::uint64_t capacity(NodeId node) {
        constexpr std::uint64_t kSpareBytes = 256;
        std::uint64_t backlog = 0;
        for (const auto& [set, by_node] : sizes_) {
            backlog += std::ranges::max_element(by_node, {}, &Sizes::value_type::second)->second;
        }
        if (!percents_.contains(node)) {
            percents_[node] =
                random_.chance(2, 3) ? kFullestPercent : random_.between(kFullestPercent, 250);
        }
        const bool large = all_large_ || percents_[node] == kLargePercent;
        return large ? 1ULL << 40U : kSpareBytes + backlog * percents_[node] / 100;
    }
    // Effect: an operator gives the node, or all of them, a much larger disk.
    void enlarge(NodeId node) { percents_[node] = kLargePercent; }
    void enlarge_all() { all_large_ = true; }
    [[nodiscard]] bool any_was_enlarged() const {
        return std::ranges::any_of(percents_,
                                   [](const auto& one) { return one.second == kLargePercent; });
    }
    [[nodiscard]] bool all_are_large() const { return all_large_; }

    std::set<NodeId> given_up;

private:
    using Sizes = std::map<NodeId, std::uint64_t>;

    static constexpr std::uint64_t kFullestPercent = 125;  // The backlog takes 80 %.
    static constexpr std::uint64_t kLargePercent = 100'000;

    Random random_;  // of its own, so that the run draws the rest as it would without
    std::map<GroupId, Sizes> sizes_;
    std::map<NodeId, std::uint64_t> percents_;
    bool all_large_ = false;
};

}  // namespace causeway::sim
