// Hands the backlog of a shared subscription to its members as they have room, oldest first, from
// level 22 on (docs/decisions/0094-shared-backlogs.md). The backlog waits in the inboxes of
// Group::backlog. It is a part of SharedSubscriptions (share.h). Apply thread only.
//
// Invariants:
// - A message leaves an inbox only after it was given to another member.
// - A session that is attached keeps what is in flight to it, and any keeps what it was sent at
//   QoS 2 [MQTT-4.8.2-4].
// - Another set gets at most the room that it has told, and is then asked to tell again.
// - When an entry ends, no member has room for the first message of a backlog, or a kHandOut waits.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/state/session/groups.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/presences.h"
#include "core/state/session/session_table.h"
#include "core/state/session/shared_dispatch.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/work.h"

namespace causeway::state {

class SharedBacklogs {
public:
    struct Uses {
        SessionTable& session_table;
        const Items& item_store;
        WorkList& work_list;
        Groups& subscription_groups;
        const InboxStore& inbox_store;
        Inboxes& inboxes;
        SharedSubscriberCounts& shared_subscriber_counts;
        SharedDispatch& dispatch;
    };
    SharedBacklogs(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // Makes all that the inbox has of the group a part of its backlog, ahead of the rest.
    void offer_inbox(Group& group, const Session& session) {
        offer_inboxes(group, std::array{&session});
    }
    // Does the same for each in turn, in one pass over the backlog's holders.
    void offer_inboxes(Group& group, std::span<const Session* const> sessions);
    // Hands out the backlogs of the groups that Groups::mark_for_hand_out() has named.
    void end_entry();
    // Does a slice of a kHandOut, returns the units done and sets `more`.
    std::uint32_t hand_out_slice(const WorkItem& item, std::uint32_t budget, bool& more);

private:
    // One go at a group's backlog, with what it may still spend.
    struct Round {
        Group& group;
        std::uint32_t items_left = 0;
        std::uint64_t bytes_left = 0;
        std::vector<GroupId> fed_sets{};
    };
    enum class Outcome : std::uint8_t { kHandedOut, kStays, kMustWait };

    // Returns whether more could be handed out at once.
    bool hand_out(Round& round);
    // Hands out one scan's worth of the first inbox. Returns false if the rest must wait.
    bool hand_out_batch(Round& round, Session& holder);
    Outcome hand_out_item(Round& round, Session& holder, std::uint64_t number,
                          std::string_view record);
    // Returns another set that has room, and takes one message's worth of it.
    const Member* take_credit(Round& round);
    // Returns the group's only connected member if the backlog grows in its inbox, or null. It
    // never has room, so what another member has lost with its connection must be appended there.
    [[nodiscard]] const Member* sole_busy_member(Group& group) const;
    // Returns how many messages the members other than `holder` could take now.
    [[nodiscard]] std::uint64_t room_beside(Group& group, const Session& holder) const;

    Context& context_;
    Uses uses_;
};

}  // namespace causeway::state
