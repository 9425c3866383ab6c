// Which nodes have slow disks, as the leader of the control group sees it in their reports. It
// moves no leadership to them if it has a choice (docs/decisions/0085-slow-disks.md). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/members/coordination.h"

namespace causeway::node {

class SlowDiskDetector {
public:
    // A node stays slow for `memory_ms` after its last slow writes. If it writes nothing, it cannot
    // show that it has recovered, and stays slow for ten times as long.
    explicit SlowDiskDetector(MonoMs memory_ms) : stays_slow_ms_(memory_ms) {}

    // Call with the reports of each round.
    [[nodiscard]] std::set<NodeId> nodes_with_slow_disks(const Reports& reports, MonoMs now);

private:
    struct LogWriteLatencyHistory {
        std::uint64_t boot = 0;
        NodeReport::LogWrites writes;
        MonoMs last_slow_at = 0;  // It is 0 if the node was never slow.
        bool wrote_fast_since_slow = false;
    };

    MonoMs stays_slow_ms_;
    std::map<NodeId, LogWriteLatencyHistory> history_by_node_;
};

}  // namespace causeway::node
