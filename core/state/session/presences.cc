#include "core/state/session/presences.h"

#include <algorithm>
#include <utility>

#include "core/message/topic.h"

namespace causeway::state {

void Presences::touch(Group& group) {
    if (!group.touched && wanted()) {
        group.touched = true;
        touched_.push_back(group.filter);
    }
}

void Presences::touch(const Session& session) {
    if (!wanted()) {
        return;
    }
    for (const Subscription& held : session.subscriptions) {
        if (Group* group = is_shared_filter(held.filter) ? groups_.find(held.filter) : nullptr) {
            touch(*group);
        }
    }
}

void Presences::forget(Group& group) {
    if (wanted()) {
        group.told.reset();
        groups_.mark(group);
        touch(group);
    }
}

AskedSets Presences::tell(Group& group) {
    AskedSets told;
    if (!wanted() || group.members.front().session == nullptr) {  // sessions come first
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
            told.push_back(Asked{set, peers_.append(set, item)});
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
            tell(*group);
        }
    }
    touched_.clear();
}

void Presences::retell() {
    if (wanted() && groups_.after({}) != nullptr) {
        WorkItem all;
        all.kind = WorkItem::Kind::kRetell;
        work_.add(std::move(all));
    }
}

std::uint32_t Presences::retell_slice(WorkItem& item, std::uint32_t budget, bool& more) {
    std::uint32_t done = 0;
    Group* next = groups_.after(item.after_text);
    for (; next != nullptr && done < budget; next = groups_.after(item.after_text)) {
        item.after_text = next->filter;
        forget(*next);
        ++done;
    }
    more = next != nullptr;
    return done;
}

}  // namespace causeway::state
