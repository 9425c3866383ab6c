#include "core/state/session/presences.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"

namespace causeway::state {

void Presences::touch(Group& group) {
    if (!group.touched && is_enabled()) {
        group.touched = true;
        touched_.push_back(group.filter);
    }
}

void Presences::touch(const Session& session) {
    if (!is_enabled()) {
        return;
    }
    for (const Subscription& held : session.subscriptions) {
        if (Group* group = is_shared_filter(held.filter) ? groups_.find(held.filter) : nullptr) {
            touch(*group);
        }
    }
}

void Presences::force_resend(Group& group) {
    if (is_enabled()) {
        group.told.reset();
        groups_.mark(group);
        touch(group);
    }
}

PeerItemRefs Presences::send_presence(Group& group) {
    PeerItemRefs told;
    if (!is_enabled() || group.members.front().session == nullptr) {  // sessions come first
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
        if (session->connection.attached && streams_.alive(session->stream)) {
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
    groups_.mark(group);
    for (const GroupId set : context_.layout.others()) {
        if (!peers_.crowded(set)) {  // else these would push out the messages
            told.push_back(PeerItemRef{set, peers_.append(set, item)});
        } else {
            WorkItem again;
            again.kind = WorkItem::Kind::kRetell;
            again.set = set;
            work_.park(std::move(again));
        }
    }
    return told;
}

void Presences::end_entry() {
    std::ranges::sort(touched_);  // the index has matched them in any order
    for (const std::string& filter : touched_) {
        if (Group* group = groups_.find(filter)) {
            group->touched = false;
            send_presence(*group);
        }
    }
    touched_.clear();
}

void Presences::resend_all() {
    if (is_enabled() && groups_.after({}) != nullptr) {
        WorkItem all;
        all.kind = WorkItem::Kind::kRetell;
        work_.add(std::move(all));
    }
}

std::uint32_t Presences::resend_slice(WorkItem& item, std::uint32_t budget, bool& more) {
    std::uint32_t done = 0;
    Group* next = groups_.after(item.after_text);
    for (; next != nullptr && done < budget; next = groups_.after(item.after_text)) {
        item.after_text = next->filter;
        force_resend(*next);
        ++done;
    }
    more = next != nullptr;
    return done;
}

}  // namespace causeway::state
