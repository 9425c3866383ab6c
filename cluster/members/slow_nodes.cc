#include "cluster/members/slow_nodes.h"

namespace causeway::node {
namespace {

// A log write counts as slow from this duration on. An append waits for up to two writes, so every
// disk that makes a leader step down counts as slow.
constexpr std::uint64_t kSlowWriteUs = 100'000;
constexpr MonoMs kIdleMemoryFactor = 10;

}  // namespace

std::set<NodeId> SlowDiskDetector::nodes_with_slow_disks(const Reports& reports, MonoMs now) {
    std::erase_if(history_by_node_,
                  [&reports](const auto& one) { return !reports.contains(one.first); });
    std::set<NodeId> slow;
    for (const auto& [id, report] : reports) {
        const NodeReport::LogWrites& writes = report.log_writes;
        LogWriteLatencyHistory& seen =
            history_by_node_.try_emplace(id, LogWriteLatencyHistory{report.boot, writes})
                .first->second;
        const NodeReport::LogWrites before =
            seen.boot == report.boot ? seen.writes : NodeReport::LogWrites{};
        const std::uint64_t count = writes.count - before.count;
        if (report.log_stalls || (count != 0 && (writes.us - before.us) / count >= kSlowWriteUs)) {
            seen.last_slow_at = now;
            seen.wrote_fast_since_slow = false;
        } else if (count != 0) {
            seen.wrote_fast_since_slow = true;
        }
        seen.boot = report.boot;
        seen.writes = writes;
        const MonoMs memory_ms =
            stays_slow_ms_ * (seen.wrote_fast_since_slow ? 1 : kIdleMemoryFactor);
        if (seen.last_slow_at != 0 && now - seen.last_slow_at <= memory_ms) {
            slow.insert(id);
        }
    }
    return slow;
}

}  // namespace causeway::node
