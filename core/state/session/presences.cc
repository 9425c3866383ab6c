#include "core/state/session/presences.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// A set offers no more room, which bounds what each other set sends it in one go.
constexpr std::uint32_t kRoomMax = 4'096;

}  // namespace

std::uint32_t SharedSubscriberCounts::room_of(const Member& member) const {
    if (member.session != nullptr) {
        return inboxes_.room_for_backlog(*member.session, member.qos);
    }
    const Presence told = member.presence.value_or(Presence{});
    // Below level 22 a set tells no room.
    return CAUSEWAY_BUG(kFeedAbsentMembers) ? 0 : std::max(told.room, told.ready);
}

void SharedSubscriberCounts::ask_for_counts(Group& group, GroupId set) {
    Member& member = *member_of(group, Member{nullptr, set}.order());
    Presence spent = member.presence.value_or(Presence{});
    spent.ready = 0;
    spent.room = 0;
    subscription_groups_.store_presence(group, member, spent);
    PeerItem ask;
    ask.kind = PeerItemKind::kPresenceAsk;
    ask.filter = group.filter;
    if (!CAUSEWAY_BUG(kCreditNotAskedAgain)) {
        peer_channels_.append(set, ask);
    }
}

void SharedSubscriberCounts::mark_for_recount(Group& group) {
    if (!group.touched && is_enabled()) {
        group.touched = true;
        filters_to_recount_.push_back(group.filter);
    }
}

void SharedSubscriberCounts::force_resend(Group& group) {
    if (is_enabled()) {
        group.told.reset();
        subscription_groups_.mark(group);
        mark_for_recount(group);
    }
}

Presence SharedSubscriberCounts::count_members(const Group& group) const {
    Presence counts;
    for (const Member& member : group.members) {
        const Session* session = member.session;
        if (session == nullptr) {
            break;
        }
        const Inbox* inbox = session->inbox.get();
        if (session->connection.attached && command_channels_.alive(session->stream)) {
            ++counts.connected;
            const std::uint32_t room = context_.below_level_22() ? 0 : room_of(member);
            const bool is_ready = context_.below_level_22()
                                      ? inbox == nullptr || inbox->cursor == inbox->tail
                                      : room != 0;
            counts.ready += is_ready ? 1 : 0;
            counts.room = std::min(counts.room + room, kRoomMax);
        } else if (inbox != nullptr && member.qos != 0) {
            ++counts.keeping;
        }
    }
    counts.has_backlog = counts.connected == 0 && !group.backlog.holders.empty();
    return counts;
}

PeerItemRefs SharedSubscriberCounts::send_counts_now(Group& group) {
    PeerItemRefs told;
    // Among the members of a shared subscription, local sessions sort before other sets.
    if (!is_enabled() || group.members.front().session == nullptr) {
        return told;
    }
    PeerItem item;
    item.kind = PeerItemKind::kPresence;
    item.filter = group.filter;
    item.presence = count_members(group);
    if (group.told == item.presence) {
        return told;
    }
    group.told = item.presence;
    subscription_groups_.mark(group);
    for (const GroupId set : context_.layout.others()) {
        if (!peer_channels_.crowded(set)) {  // Counts must not displace messages.
            told.push_back(PeerItemRef{set, peer_channels_.append(set, item)});
        } else {
            WorkItem again;
            again.kind = WorkItem::Kind::kRetell;
            again.set = set;
            work_list_.park(std::move(again));
        }
    }
    return told;
}

void SharedSubscriberCounts::end_entry() {
    std::ranges::sort(filters_to_recount_);  // The index matches groups in any order.
    for (const std::string& filter : filters_to_recount_) {
        if (Group* group = subscription_groups_.find(filter)) {
            group->touched = false;
            send_counts_now(*group);
        }
    }
    filters_to_recount_.clear();
}

void SharedSubscriberCounts::resend_all() {
    if (is_enabled() && subscription_groups_.after({}) != nullptr) {
        WorkItem all;
        all.kind = WorkItem::Kind::kRetell;
        work_list_.add(std::move(all));
    }
}

std::uint32_t SharedSubscriberCounts::resend_slice(WorkItem& item, std::uint32_t budget,
                                                   bool& more) {
    std::uint32_t done = 0;
    Group* next = subscription_groups_.after(item.after_text);
    for (; next != nullptr && done < budget; next = subscription_groups_.after(item.after_text)) {
        item.after_text = next->filter;
        force_resend(*next);
        ++done;
    }
    more = next != nullptr;
    return done;
}

}  // namespace causeway::state
