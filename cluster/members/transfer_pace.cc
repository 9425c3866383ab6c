#include "cluster/members/transfer_pace.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

bool SnapshotTransferThrottle::should_request_reports(std::uint64_t logged_bytes,
                                                      std::uint64_t free_bytes, MonoMs now) {
    constexpr MonoMs kCheckMs = 300;
    constexpr std::uint64_t kChecksPerDisk = 256;  // A node that logs little seldom asks.
    const bool matters =
        !progress_by_sender_.empty() ||
        logged_bytes - logged_bytes_at_report_request_ > free_bytes / kChecksPerDisk;
    if (awaits_node_reports_ || !matters || now - reports_requested_at_ < kCheckMs) {
        return false;
    }
    logged_bytes_at_report_request_ = logged_bytes;
    reports_requested_at_ = now;
    awaits_node_reports_ = true;
    return true;
}

bool SnapshotTransferThrottle::add_sent_bytes_if_sending(const NodeReport& report,
                                                         SendingNodeProgress& sending) {
    bool sends = false;
    for (const GroupReport& group : report.groups) {
        if (!group.group || !std::ranges::any_of(group.members, &MemberReport::refilled)) {
            continue;
        }
        sends = true;
        const std::uint64_t copied = group.mirror.copied_bytes;
        SnapshotSendProgress& copy =
            sending.by_set.try_emplace(group.group, SnapshotSendProgress{group.bytes, copied})
                .first->second;
        sending.sent_bytes +=
            copied - std::min(copied, std::exchange(copy.reported_sent_bytes, copied));
    }
    return sends;
}

// The space to keep falls linearly from 7/8 to 1/4 of the initial free space during the transfer. A
// table may be several times as large as its files, so it goes on falling after that.
std::uint64_t SnapshotTransferThrottle::free_bytes_to_keep(const SendingNodeProgress& sending) {
    double bytes = 1;
    for (const auto& [set, copy] : sending.by_set) {
        bytes += static_cast<double>(copy.table_bytes);
    }
    const double done = static_cast<double>(sending.sent_bytes) / bytes;
    const double kept = done < 1 ? (7 - 5 * done) / 8 : 1 / (4 * done);
    return static_cast<std::uint64_t>(kept * static_cast<double>(sending.initial_free_bytes));
}

std::set<NodeId> SnapshotTransferThrottle::nodes_to_throttle(const Reports& reports, MonoMs now) {
    awaits_node_reports_ = false;
    std::erase_if(progress_by_sender_, [&](const auto& sender) {
        return !reports.contains(sender.first) && now - sender.second.last_sent_at >= kStalledMs;
    });
    std::set<NodeId> throttled;
    for (const auto& [id, report] : reports) {
        const std::uint64_t capacity = report.room_bytes.value_or(0);
        const auto [at, is_new] =
            progress_by_sender_.try_emplace(id, SendingNodeProgress{capacity, {}, 0, now});
        SendingNodeProgress& sending = at->second;
        const std::uint64_t sent_before = sending.sent_bytes;
        const bool sends = add_sent_bytes_if_sending(report, sending);
        sending.last_sent_at = sending.sent_bytes != sent_before ? now : sending.last_sent_at;
        const bool stalled = now - sending.last_sent_at >= kStalledMs;
        // An ended transfer is tracked a little longer, because its space is not freed at once.
        if (!sends && (is_new || stalled)) {
            progress_by_sender_.erase(at);
            continue;
        }
        if (stalled) {
            sending.initial_free_bytes = capacity;
            sending.sent_bytes = 0;
        }
        if (capacity < free_bytes_to_keep(sending)) {
            throttled.insert(id);
        }
    }
    return throttled;
}

}  // namespace causeway::node
