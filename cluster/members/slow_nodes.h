// Which nodes have slow disks, as the leader of the control group sees it in their reports. It
// moves no leadership to them if it has a choice (docs/decisions/0085-slow-disks.md). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/members/coordination.h"

namespace causeway::node {

class SlowNodes {
public:
    // A node stays slow for `memory_ms` after its last slow writes. If it writes nothing, it cannot
    // show that it has recovered, and stays slow for ten times as long.
    explicit SlowNodes(MonoMs memory_ms) : memory_ms_(memory_ms) {}

    // Returns the nodes that are slow now. Call with the reports of each round.
    [[nodiscard]] std::set<NodeId> update(const Reports& reports, MonoMs now);

private:
    struct WriteHistory {
        std::uint64_t boot = 0;
        NodeReport::LogWrites writes;
        MonoMs slow_at = 0;  // when the node was last slow; 0: never
        bool recovered = false;
    };

    MonoMs memory_ms_;
    std::map<NodeId, WriteHistory> seen_;  // one for each node that reports
};

}  // namespace causeway::node
