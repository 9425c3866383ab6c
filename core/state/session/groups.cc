#include "core/state/session/groups.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"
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

Member* member_of(Group& group, std::uint64_t order) {
    const auto at = member_at(group, order);
    return at != group.members.end() && at->order() == order ? &*at : nullptr;
}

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
    const std::string backlogs = key_of(Table::kSharedBacklog);
    context_.kv.scan(backlogs, after_prefix(backlogs),
                     [&](std::string_view key, std::string_view value) {
                         ok = ok && decode(value, loaded_backlogs_[std::string(key.substr(1))]);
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
        if (!std::exchange(group->is_backlog_dirty, false)) {
            continue;
        }
        if (group->backlog.holders.empty() && !group->backlog.has_work_item) {
            context_.kv.erase(key_of(Table::kSharedBacklog, filter));
        } else {
            value.clear();
            encode(group->backlog, value);
            context_.kv.put(key_of(Table::kSharedBacklog, filter), value);
        }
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
        if (auto backlog = loaded_backlogs_.extract(slots_[slot]->filter)) {
            slots_[slot]->backlog = std::move(backlog.mapped());
        }
        by_filter_.emplace(std::string(filter), slot);
    }
    Group& group = *slots_[slot];
    group.are_reachable_known = false;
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
        group->are_reachable_known = false;
    }
    if (!group->members.empty()) {
        return false;
    }
    context_.kv.erase(key_of(Table::kGroup, filter));
    if (!context_.below_level_22()) {
        context_.kv.erase(key_of(Table::kSharedBacklog, filter));
    }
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
    return group == nullptr ? nullptr : member_of(*group, order);
}

void Groups::mark(Group& group) {
    if (!group.dirty) {
        group.dirty = true;
        dirty_.push_back(group.filter);
    }
}

void Groups::for_each_group_of(const Session& session, absl::FunctionRef<void(Group&)> visit) {
    for (auto held = session.subscriptions.lower_bound(std::string_view("$share/"));
         held != session.subscriptions.end() && is_shared_filter(held->filter); ++held) {
        if (Group* group = find(held->filter)) {
            visit(*group);
        }
    }
}

const std::vector<std::uint32_t>& Groups::reachable_members(Group& group) {
    if (!std::exchange(group.are_reachable_known, true)) {
        group.reachable.clear();
        for (std::uint32_t index = 0; index < group.members.size(); ++index) {
            const Session* session = group.members[index].session;
            if (session == nullptr || session->connection.attached) {
                group.reachable.push_back(index);
            }
        }
        context_.spend(group.members.size());
    }
    return group.reachable;
}

void Groups::store_presence(const Group& group, Member& member, const Presence& presence) {
    std::string row;
    encode(presence, row);
    context_.kv.put(key_of(Table::kInterest, member.set.value(), group.filter), row);
    member.presence = presence;
}

void Groups::mark_stranded(Group& group) {
    if (!group.stranded && !context_.below_level_12()) {
        group.stranded = true;
        mark(group);
    }
}

void Groups::mark_backlog(Group& group) {
    group.is_backlog_dirty = true;
    mark(group);
}

void Groups::add_backlog_holder(Group& group, const Session& session) {
    auto& holders = group.backlog.holders;
    if (std::ranges::find(holders, session.id, &BacklogHolder::session_id) == holders.end()) {
        holders.push_back({session.id, session.inbox->tail});
        mark_backlog(group);
    }
    mark_for_hand_out(group);
}

void Groups::mark_for_hand_out(Group& group) {
    if (!group.backlog.holders.empty() && !std::exchange(group.awaits_hand_out, true)) {
        filters_to_hand_out_.push_back(group.filter);
    }
}

std::vector<Group*> Groups::take_marked_for_hand_out() {
    std::ranges::sort(filters_to_hand_out_);  // The index matches groups in any order.
    std::vector<Group*> marked;
    for (const std::string& filter : filters_to_hand_out_) {
        if (Group* group = find(filter); group != nullptr && std::exchange(group->awaits_hand_out, false)) {
            marked.push_back(group);
        }
    }
    filters_to_hand_out_.clear();
    return marked;
}

}  // namespace causeway::state
