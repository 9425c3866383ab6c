#include "core/state/session/groups.h"

#include <algorithm>
#include <utility>

#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

std::vector<Member>::iterator member_at(Group& group, std::uint64_t order) {
    return std::lower_bound(
        group.members.begin(), group.members.end(), order,
        [](const Member& member, std::uint64_t other) { return member.order() < other; });
}

}  // namespace

bool Groups::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kGroup);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [&](std::string_view key, std::string_view value) {
                         SharedSubscriptionTurnRow row;
                         ok = decode(value, row);
                         loaded_[std::string(key.substr(1))] = row;
                         return ok;
                     });
    return ok;
}

void Groups::flush() {
    std::string value;
    for (const std::string& filter : dirty_) {
        Group* group = find(filter);
        if (group == nullptr || !group->dirty) {
            continue;
        }
        value.clear();
        const Turns& turns = group->logged;
        encode(SharedSubscriptionTurnRow{turns.all.last, turns.all.repeats, turns.own.last,
                                         group->told, group->stranded},
               value);
        context_.kv.put(key_of(Table::kGroup, filter), value);
        group->dirty = false;
    }
    dirty_.clear();
}

bool Groups::join(std::string_view filter, const Member& member) {
    if (member.session != nullptr && member.session->connection.attached) {
        connected(member.session->epoch);
    }
    const auto found = by_filter_.find(filter);
    const bool first = found == by_filter_.end();
    std::uint32_t slot = 0;
    if (!first) {
        slot = found->second;
    } else {
        if (free_.empty()) {
            slot = static_cast<std::uint32_t>(slots_.size());
            slots_.emplace_back();
        } else {
            slot = free_.back();
            free_.pop_back();
        }
        slots_[slot] = std::make_unique<Group>();
        slots_[slot]->filter = std::string(filter);
        if (const auto turn = loaded_.find(filter); turn != loaded_.end()) {
            const SharedSubscriptionTurnRow& row = turn->second;
            slots_[slot]->logged =
                Turns{{row.last_chosen_session_or_set, row.consecutive_turns_of_remote_set},
                      {row.last_session_chosen_for_forwarded, 0}};
            slots_[slot]->told = row.last_sent_subscriber_counts;
            slots_[slot]->stranded = row.has_backlog_at_offline_member;
            loaded_.erase(turn);
        }
        by_filter_.emplace(std::string(filter), slot);
    }
    Group& group = *slots_[slot];
    const auto at = member_at(group, member.order());
    if (at != group.members.end() && at->order() == member.order()) {
        *at = member;
    } else {
        group.members.insert(at, member);
    }
    return first;
}

bool Groups::leave(std::string_view filter, std::uint64_t order) {
    Group* group = find(filter);
    if (group == nullptr) {
        return false;
    }
    const auto at = member_at(*group, order);
    if (at != group->members.end() && at->order() == order) {
        group->members.erase(at);
    }
    if (!group->members.empty()) {
        return false;
    }
    context_.kv.erase(key_of(Table::kGroup, filter));
    const std::uint32_t slot = slot_of(filter);
    by_filter_.erase(by_filter_.find(filter));
    slots_[slot].reset();
    free_.push_back(slot);
    return true;
}

std::uint32_t Groups::slot_of(std::string_view filter) const {
    return by_filter_.find(filter)->second;
}

Group* Groups::find(std::string_view filter) {
    const auto found = by_filter_.find(filter);
    return found == by_filter_.end() ? nullptr : slots_[found->second].get();
}

Group* Groups::after(std::string_view filter) {
    const auto next = by_filter_.upper_bound(filter);
    return next == by_filter_.end() ? nullptr : slots_[next->second].get();
}

Member* Groups::find_member(std::string_view filter, std::uint64_t order) {
    Group* group = find(filter);
    if (group == nullptr) {
        return nullptr;
    }
    const auto at = member_at(*group, order);
    return at != group->members.end() && at->order() == order ? &*at : nullptr;
}

void Groups::mark(Group& group) {
    if (!group.dirty) {
        group.dirty = true;
        dirty_.push_back(group.filter);
    }
}

}  // namespace causeway::state
