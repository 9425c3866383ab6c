#include "cluster/sets/campus_side.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {

void ReplicaCampusControl::on_entries_committed(std::vector<raft::Entry> entries) {
    if (holding_cut_number_ != 0 && !CAUSEWAY_BUG(kSendsWhileHeld)) {
        std::ranges::move(entries, std::back_inserter(held_entries_));
        return;
    }
    for (const raft::Entry& entry : entries) {
        CW_CHECK(entry.index > last_given_to_apply_, "INV-same-state: an entry is out of order");
        last_given_to_apply_ = entry.index;
        recent_entry_bytes_ +=
            entry.payload.size() -
            (recent_entry_count_ == kEntriesInMeanSizeMax ? mean_recent_entry_bytes() : 0);
        recent_entry_count_ = std::min(recent_entry_count_ + 1, kEntriesInMeanSizeMax);
        ByteReader fields(std::string_view{});
        const auto kind = first_command(entry.payload.view(), fields);
        if (kind == CommandKind::kCampus || kind == CommandKind::kSplit) {
            last_campus_or_split_entry_ = entry.index;
        }
    }
    qos0_order_.on_entries_committed(std::move(entries));
}

void ReplicaCampusControl::on_applied(const CampusStatus& status) {
    applied_campus_status_ = status;
    while (!proposed_commands_.empty() && proposed_commands_.front().index <= replica_.applied()) {
        StatusCallback applied = std::move(proposed_commands_.front().callback);
        proposed_commands_.pop_front();
        applied(&applied_campus_status_);
    }
}

void ReplicaCampusControl::on_replica_removed() {
    for (ProposedCommand& one : std::exchange(proposed_commands_, {})) {
        one.callback(nullptr);
    }
}

void ReplicaCampusControl::tick(MonoMs now) {
    if (holding_cut_number_ != 0 && now >= apply_held_until_) {
        release_held_entries();
    }
}

std::optional<Index> ReplicaCampusControl::hold_entries_for_cut(std::uint64_t cut, MonoMs until) {
    release_held_entries();
    if (replica_.applied() < last_campus_or_split_entry_) {
        return std::nullopt;
    }
    holding_cut_number_ = cut;
    apply_held_until_ = until;
    return std::max(last_given_to_apply_, replica_.applied());
}

bool ReplicaCampusControl::release_held_entries(std::uint64_t cut) {
    const bool held = holding_cut_number_ == cut;
    if (held) {
        release_held_entries();
    }
    return held;
}

void ReplicaCampusControl::release_held_entries() {
    holding_cut_number_ = 0;
    if (!held_entries_.empty()) {
        on_entries_committed(std::exchange(held_entries_, {}));
    }
}

bool ReplicaCampusControl::propose_campus_command(std::string_view order, SetMs time,
                                                  StatusCallback& applied) {
    constexpr std::size_t kProposedMax = 16;
    if (!replica_.serving() || proposed_commands_.size() >= kProposedMax) {
        return false;
    }
    std::string entry;
    begin_entry(time, entry);
    append_frame(order, entry);
    const auto index = replica_.propose(SharedBytes::take(std::move(entry)));
    if (index) {
        proposed_commands_.push_back({*index, std::move(applied)});
    }
    return index.has_value();
}

}  // namespace causeway::node
