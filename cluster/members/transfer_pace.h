// Keeps the node that sends a snapshot from filling its disk (docs/decisions/0086). Until the
// transfer ends, that node keeps all that is logged, and all that any of its sets erases. While its
// free space shrinks faster than the transfer advances, the publishers of all sets on that node are
// throttled. Each node works this out for the sets that it leads, from the reports of all nodes.
//
// Pure: time and reports are given.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "cluster/members/coordination.h"

namespace causeway::node {

class SnapshotTransferThrottle {
public:
    // A transfer that has sent nothing for this time counts as stalled, and throttles nobody.
    static constexpr MonoMs kStalledMs = 5'000;

    // Returns whether to ask all nodes for reports for nodes_to_throttle(). Call it a few times a
    // second. `logged_bytes` only grows, and `free_bytes` is the free space on this node's disk.
    [[nodiscard]] bool should_request_reports(std::uint64_t logged_bytes, std::uint64_t free_bytes,
                                              MonoMs now);
    // Returns the nodes whose sets are to be throttled until the next call.
    [[nodiscard]] std::set<NodeId> nodes_to_throttle(const Reports& reports, MonoMs now);

private:
    struct SnapshotSendProgress {
        std::uint64_t table_bytes = 0;
        std::uint64_t reported_sent_bytes = 0;
    };
    // The transfers of one node, since the first of them began or last stalled.
    struct SendingNodeProgress {
        std::uint64_t initial_free_bytes = 0;
        std::map<GroupId, SnapshotSendProgress> by_set;
        std::uint64_t sent_bytes = 0;
        MonoMs last_sent_at = 0;
    };

    static bool add_sent_bytes_if_sending(const NodeReport& report, SendingNodeProgress& sending);
    static std::uint64_t free_bytes_to_keep(const SendingNodeProgress& sending);

    std::map<NodeId, SendingNodeProgress> progress_by_sender_;
    std::uint64_t logged_bytes_at_report_request_ = 0;
    MonoMs reports_requested_at_ = 0;
    bool awaits_node_reports_ = false;
};

}  // namespace causeway::node
