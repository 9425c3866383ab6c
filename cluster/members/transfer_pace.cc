#include "cluster/members/transfer_pace.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

bool TransferPace::is_due(std::uint64_t logged_bytes, std::uint64_t free_bytes, MonoMs now) {
    constexpr MonoMs kLookMs = 300;
    constexpr std::uint64_t kLooksPerDisk = 256;  // So a node with little load seldom asks.
    const bool matters =
        !senders_.empty() || logged_bytes - logged_bytes_ > free_bytes / kLooksPerDisk;
    if (asking_ || !matters || now - asked_at_ < kLookMs) {
        return false;
    }
    logged_bytes_ = logged_bytes;
    asked_at_ = now;
    asking_ = true;
    return true;
}

bool TransferPace::count(const NodeReport& report, Sending& sending) {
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

// It falls evenly from seven eighths of the first room to a quarter. A table may be several times
// as large as its files, so it goes on falling after that.
std::uint64_t TransferPace::room_to_keep(const Sending& sending) {
    double bytes = 1;
    for (const auto& [set, copy] : sending.sets) {
        bytes += static_cast<double>(copy.bytes);
    }
    const double done = static_cast<double>(sending.sent) / bytes;
    const double kept = done < 1 ? (7 - 5 * done) / 8 : 1 / (4 * done);
    return static_cast<std::uint64_t>(kept * static_cast<double>(sending.first_room));
}

std::set<NodeId> TransferPace::look(const Reports& reports, MonoMs now) {
    asking_ = false;
    std::erase_if(senders_, [&](const auto& sender) {
        return !reports.contains(sender.first) && now - sender.second.sent_at >= kStillMs;
    });
    std::set<NodeId> pressed;
    for (const auto& [id, report] : reports) {
        const std::uint64_t room = report.room_bytes.value_or(0);
        const auto [at, is_new] = senders_.try_emplace(id, Sending{room, {}, 0, now});
        Sending& sending = at->second;
        const std::uint64_t sent_before = sending.sent;
        const bool sends = count(report, sending);
        sending.sent_at = sending.sent != sent_before ? now : sending.sent_at;
        const bool stands = now - sending.sent_at >= kStillMs;
        // The space of a transfer that has ended takes a moment to come back.
        if (!sends && (is_new || stands)) {
            senders_.erase(at);
            continue;
        }
        if (stands) {
            sending.first_room = room;
            sending.sent = 0;
        }
        if (room < room_to_keep(sending)) {
            pressed.insert(id);
        }
    }
    return pressed;
}

}  // namespace causeway::node
