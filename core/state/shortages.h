// Notifies all sets of what is full in this one (INV-nothing-evicted). A message that was
// acknowledged elsewhere, or arises inside apply, cannot be refused and may exceed a limit. The set
// then notifies the others, and all refuse publishes that would add to it. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/partition/service.h"
#include "core/state/session/fanout.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/overflow.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_table.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/peers.h"
#include "core/state/table/queues.h"

namespace causeway::state {

class Shortages {
public:
    struct Uses {
        Peers& peer_channels;
        const Queues& queues;
        const StreamService& streams;
        SessionTable& session_table;
        const InboxStore& inbox_store;
        const InboxOverflow& inbox_overflow;
        const SessionUsers& session_users;
        Groups& subscription_groups;
        Fanout& fanout;
        const Retained& retained_messages;
    };
    Shortages(Context& context, const Uses& uses)
        : context_(context), shortage_row_(context.shortages), uses_(uses) {}

    // Returns false if the row is damaged.
    bool load();
    void receive_shortage(GroupId set, std::string_view bytes);
    // Call before another set's split mark is applied. The owners, devices and streams that the
    // parent refuses then count as refused by the child too, until the child sends its own notice.
    void copy_shortage_to_child(GroupId parent, GroupId child);
    // Notes which outputs of this deferred rule run have full targets. The targets of a parked
    // original (core/queue/parking.h) are noted without a rule, and hold up redrives.
    void note_full_rule_targets(std::string_view deferred_run, const SelfPublish& command);
    // Finds out what is full now, and tells the other sets if that has changed.
    void end_entry();
    // Forgets the notices that this set received and sent. A recovery may have lost some.
    void reset_after_recovery();

    // Both overloads return a description of what is too full for a message, or for a rule's
    // observation. The result is empty if nothing is known to be full.
    [[nodiscard]] std::string find_full_target(const Outgoing& message, bool at_home = false) const;
    [[nodiscard]] std::string find_full_target(const RouteOutput& observation,
                                               std::uint64_t rule_version) const;

private:
    [[nodiscard]] const Shortage& shortage_of_set_owning(std::string_view key) const;
    [[nodiscard]] bool target_has_capacity(RouteKind kind, std::string_view name) const;
    [[nodiscard]] FullInbox describe_full_inbox(const Session& session) const;
    void update_full_inboxes();
    void output_slow_readers();
    void update_exhausted_owner_shares();
    void refill_peer_channel_reserves();
    void store_row();

    Context& context_;
    ShortageRow& shortage_row_;
    Uses uses_;
    bool own_shortage_changed_ = false;
};

}  // namespace causeway::state
