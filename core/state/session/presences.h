// Sends the other sets how many subscribers each shared subscription has here, and how many can
// take a message now, from level 12 on. A shared subscription (a group) that is marked is counted
// when the entry ends, and its numbers are sent only if they have changed. Apply thread only.
//
// Invariants:
// - Between two entries no group is marked for a recount.
// - Group::told is what every other set was sent last, unless a kRetell waits for that set.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/session/groups.h"
#include "core/state/session/inbox.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

class SharedSubscriberCounts {
public:
    SharedSubscriberCounts(Context& context, Groups& groups, Peers& peers, WorkList& work,
                           const Streams& streams, const Inboxes& inboxes)
        : context_(context),
          subscription_groups_(groups),
          peer_channels_(peers),
          work_list_(work),
          command_channels_(streams),
          inboxes_(inboxes) {}

    // Returns whether presences are sent, which needs other sets and level 12.
    [[nodiscard]] bool is_enabled() const {
        return !context_.below_level_12() && context_.layout.shared();
    }
    void mark_for_recount(Group& group);
    // Has the group's counts sent even if they are unchanged, as its interest may be new.
    void force_resend(Group& group);
    // Sends the group's counts now, before what is sent next. Returns the items sent.
    PeerItemRefs send_counts_now(Group& group);
    void end_entry();

    // Returns how many messages of a backlog a session or another set can take at once.
    [[nodiscard]] std::uint32_t room_of(const Member& member) const;
    // Call after `set` was given messages for its room. It has none until it has answered.
    void ask_for_counts(Group& group, GroupId set);

    // Has the work list send the counts of all groups again.
    void resend_all();
    std::uint32_t resend_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    [[nodiscard]] Presence count_members(const Group& group) const;

    Context& context_;
    Groups& subscription_groups_;
    Peers& peer_channels_;
    WorkList& work_list_;
    const Streams& command_channels_;
    const Inboxes& inboxes_;
    std::vector<std::string> filters_to_recount_;
};

}  // namespace causeway::state
