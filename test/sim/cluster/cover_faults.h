// Faults that make covers, on five nodes. A set loses two of its three voters for some seconds, or
// its leader goes on with them while the other nodes hear nothing of it. When the set returns, its
// partner may be slow or fail too. Most runs have all other faults beside these.
#pragma once

#include <cstdint>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

struct CoverTotals {
    std::uint64_t runs = 0;
    std::uint64_t runs_completed = 0;  // a cover that held something
    std::uint64_t runs_completed_amid_faults = 0;
    std::uint64_t outages = 0;
    std::uint64_t frozen_leaders = 0;
    std::uint64_t unheard_leaders = 0;
    std::uint64_t hindered_returns = 0;
    std::uint64_t held = 0;
    std::uint64_t in_order = 0;
    std::uint64_t late = 0;
    std::uint64_t sent_twice = 0;
    std::uint64_t sends = 0;  // to the ordered queue
    std::uint64_t late_sends = 0;
};

class CoverFaults {
public:
    CoverFaults(const Surroundings& around, Faults& faults, Faults::Nodes& nodes)
        : around_(around), world_(around.world), faults_(faults), nodes_(nodes) {}

    // Effect: the first outage begins soon, and mostly the other faults too.
    void start();
    // Effect: no more begin. Faults::heal() ends those that have, but for frames that are on a slow
    // way. Returns when the last of those arrives.
    TimeUs stop();
    // Effect: one more outage, and nothing else. Returns how long it lasts.
    TimeUs take_majority();
    // Of the sets that have a leader.
    [[nodiscard]] state::Counters counters() const;
    [[nodiscard]] bool has_handed_back() const;

    CoverTotals totals;

private:
    void next();
    TimeUs take_majority(GroupId set, TimeUs span);
    void take_away(SimNode& node, TimeUs span, bool freezes);
    void silence(const SimNode& leader, GroupId set);
    void slow(NodeId from, NodeId to, TimeUs extra);
    void hinder_return(GroupId set);

    Surroundings around_;
    World& world_;
    Faults& faults_;
    Faults::Nodes& nodes_;
    bool stopped_ = false;
    TimeUs slow_until_ = 0;
};

}  // namespace causeway::sim
