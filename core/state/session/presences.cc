#include "core/state/session/presences.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"

namespace causeway::state {

void SharedSubscriberCounts::mark_for_recount(Group& group) {
    if (!group.touched && is_enabled()) {
        group.touched = true;
        filters_to_recount_.push_back(group.filter);
    }
}

void SharedSubscriberCounts::mark_for_recount(const Session& session) {
    if (!is_enabled()) {
        return;
    }
    for (const Subscription& held : session.subscriptions) {
        if (Group* group =
                is_shared_filter(held.filter) ? subscription_groups_.find(held.filter) : nullptr) {
            mark_for_recount(*group);
        }
    }
}

void SharedSubscriberCounts::force_resend(Group& group) {
    if (is_enabled()) {
        group.told.reset();
        subscription_groups_.mark(group);
        mark_for_recount(group);
    }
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
    for (const Member& member : group.members) {
        const Session* session = member.session;
        if (session == nullptr) {
            break;
        }
        const Inbox* inbox = session->inbox.get();
        if (session->connection.attached && command_channels_.alive(session->stream)) {
            ++item.presence.connected;
            item.presence.ready += inbox == nullptr || inbox->cursor == inbox->tail ? 1 : 0;
        } else if (inbox != nullptr && member.qos != 0) {
            ++item.presence.keeping;
        }
    }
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
