#include "cluster/sets/campus_side.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {

void CampusSide::committed(std::vector<raft::Entry> entries) {
    if (held_for_cut_ != 0 && !CAUSEWAY_BUG(kSendsWhileHeld)) {
        std::ranges::move(entries, std::back_inserter(held_entries_));
        return;
    }
    for (const raft::Entry& entry : entries) {
        CW_CHECK(entry.index > last_given_to_apply_, "INV-same-state: an entry is out of order");
        last_given_to_apply_ = entry.index;
        weighted_bytes_ += entry.payload.size() -
                           (mean_entry_count_ == kMeanEntryCountMax ? mean_entry_bytes() : 0);
        mean_entry_count_ = std::min(mean_entry_count_ + 1, kMeanEntryCountMax);
        ByteReader fields(std::string_view{});
        const auto kind = first_command(entry.payload.view(), fields);
        if (kind == CommandKind::kCampus || kind == CommandKind::kSplit) {
            last_campus_or_split_entry_ = entry.index;
        }
    }
    order_.committed(std::move(entries));
}

void CampusSide::on_applied(const CampusStatus& status) {
    status_ = status;
    while (!proposed_.empty() && proposed_.front().index <= replica_.applied()) {
        Applied applied = std::move(proposed_.front().applied);
        proposed_.pop_front();
        applied(&status_);
    }
}

void CampusSide::end() {
    for (Proposed& one : std::exchange(proposed_, {})) {
        one.applied(nullptr);
    }
}

void CampusSide::tick(MonoMs now) {
    if (held_for_cut_ != 0 && now >= held_until_) {
        release();
    }
}

std::optional<Index> CampusSide::hold(std::uint64_t cut, MonoMs until) {
    release();
    if (replica_.applied() < last_campus_or_split_entry_) {
        return std::nullopt;
    }
    held_for_cut_ = cut;
    held_until_ = until;
    return std::max(last_given_to_apply_, replica_.applied());
}

bool CampusSide::release(std::uint64_t cut) {
    const bool held = held_for_cut_ == cut;
    if (held) {
        release();
    }
    return held;
}

void CampusSide::release() {
    held_for_cut_ = 0;
    if (!held_entries_.empty()) {
        committed(std::exchange(held_entries_, {}));
    }
}

bool CampusSide::propose(std::string_view order, SetMs time, Applied& applied) {
    constexpr std::size_t kProposedMax = 16;
    if (!replica_.serving() || proposed_.size() >= kProposedMax) {
        return false;
    }
    std::string entry;
    begin_entry(time, entry);
    append_frame(order, entry);
    const auto index = replica_.propose(SharedBytes::take(std::move(entry)));
    if (index) {
        proposed_.push_back({*index, std::move(applied)});
    }
    return index.has_value();
}

}  // namespace causeway::node
