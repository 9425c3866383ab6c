#include "cluster/members/transfer_pace.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

bool TransferPace::needs_reports(std::uint64_t logged_bytes, std::uint64_t free_bytes, MonoMs now) {
    constexpr MonoMs kCheckMs = 300;
    constexpr std::uint64_t kChecksPerDisk = 256;  // A node with little load thus seldom asks.
    const bool matters =
        !senders_.empty() || logged_bytes - logged_bytes_ > free_bytes / kChecksPerDisk;
    if (awaits_reports_ || !matters || now - asked_at_ < kCheckMs) {
        return false;
    }
    logged_bytes_ = logged_bytes;
    asked_at_ = now;
    awaits_reports_ = true;
    return true;
}

bool TransferPace::count_sent_bytes(const NodeReport& report, SenderProgress& sending) {
    bool sends = false;
    for (const GroupReport& group : report.groups) {
        if (!group.group || !std::ranges::any_of(group.members, &MemberReport::refilled)) {
            continue;
        }
        sends = true;
        const std::uint64_t copied = group.mirror.copied_bytes;
        Copy& copy = sending.sets.try_emplace(group.group, Copy{group.bytes, copied}).first->second;
        sending.sent += copied - std::min(copied, std::exchange(copy.copied, copied));
    }
    return sends;
}

// The space to keep falls linearly from 7/8 to 1/4 of the initial free space during the transfer. A
// table may be several times as large as its files, so it goes on falling after that.
std::uint64_t TransferPace::capacity_to_keep(const SenderProgress& sending) {
    double bytes = 1;
    for (const auto& [set, copy] : sending.sets) {
        bytes += static_cast<double>(copy.bytes);
    }
    const double done = static_cast<double>(sending.sent) / bytes;
    const double kept = done < 1 ? (7 - 5 * done) / 8 : 1 / (4 * done);
    return static_cast<std::uint64_t>(kept * static_cast<double>(sending.first_capacity));
}

std::set<NodeId> TransferPace::nodes_to_throttle(const Reports& reports, MonoMs now) {
    awaits_reports_ = false;
    std::erase_if(senders_, [&](const auto& sender) {
        return !reports.contains(sender.first) && now - sender.second.sent_at >= kStalledMs;
    });
    std::set<NodeId> throttled;
    for (const auto& [id, report] : reports) {
        const std::uint64_t capacity = report.room_bytes.value_or(0);
        const auto [at, is_new] = senders_.try_emplace(id, SenderProgress{capacity, {}, 0, now});
        SenderProgress& sending = at->second;
        const std::uint64_t sent_before = sending.sent;
        const bool sends = count_sent_bytes(report, sending);
        sending.sent_at = sending.sent != sent_before ? now : sending.sent_at;
        const bool stalled = now - sending.sent_at >= kStalledMs;
        // An ended transfer is tracked a little longer, because its space is not freed at once.
        if (!sends && (is_new || stalled)) {
            senders_.erase(at);
            continue;
        }
        if (stalled) {
            sending.first_capacity = capacity;
            sending.sent = 0;
        }
        if (capacity < capacity_to_keep(sending)) {
            throttled.insert(id);
        }
    }
    return throttled;
}

}  // namespace causeway::node
