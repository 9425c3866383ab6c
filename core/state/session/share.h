// Shared subscriptions: whose turn it is, and what becomes of messages whose member left (MQTT 5.0
// §4.8.2). The set of a topic chooses among its own sessions and the other sets with members; a
// message that another set was chosen for goes there by peer channel, and that set chooses among
// its sessions. From level 12 on every set knows how ready the members of the others are
// (presences.h), and passes on what it has no connected member for. Apply thread only.
//
// Invariants:
// - A message goes to one member of a group (shared_dispatch.h). From level 22 on, those that
//   wait go to whichever member has room (shared_backlogs.h).
// - Redistributing takes a message out of an inbox only after it has handed it to another member.
// - A session that is attached keeps what is in flight to it. One that is offline or has ended
//   hands over nothing that it was sent at QoS 2.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/session/groups.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/presences.h"
#include "core/state/session/session_table.h"
#include "core/state/session/shared_backlogs.h"
#include "core/state/session/shared_dispatch.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

[[nodiscard]] bool has_shared_subscription(const Session& session);

class SharedSubscriptions {
public:
    struct Uses {
        SessionTable& session_table;
        const Items& item_store;
        WorkList& work_list;
        const Streams& command_channels;
        Peers& peer_channels;
        Groups& subscription_groups;
        InboxStore& inbox_store;
        Inboxes& inboxes;
        SharedSubscriberCounts& shared_subscriber_counts;
        const SessionUsers& session_users;
    };
    SharedSubscriptions(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          item_store_(uses.item_store),
          work_list_(uses.work_list),
          peer_channels_(uses.peer_channels),
          subscription_groups_(uses.subscription_groups),
          inbox_store_(uses.inbox_store),
          inboxes_(uses.inboxes),
          shared_subscriber_counts_(uses.shared_subscriber_counts),
          session_users_(uses.session_users),
          dispatch_(context, {uses.command_channels, uses.peer_channels, uses.subscription_groups,
                              uses.inbox_store, uses.inboxes, uses.shared_subscriber_counts,
                              uses.session_users}),
          backlogs_(context,
                    {uses.session_table, uses.item_store, uses.work_list, uses.subscription_groups,
                     uses.inbox_store, uses.inboxes, uses.shared_subscriber_counts, dispatch_}) {}

    [[nodiscard]] SharedDispatch& dispatch() { return dispatch_; }
    [[nodiscard]] SharedBacklogs& backlogs() { return backlogs_; }

    struct ChosenSubscriber {
        Member member;
        std::string_view filter;
    };
    // Returns the subscriber whose turn it is in the shared subscription with this index, or
    // nullopt if none can take it.
    std::optional<ChosenSubscriber> choose_member_for(std::uint32_t slot, const Outgoing& message,
                                                      bool unlogged);
    // Delivers a message from another set to one member of a shared subscription.
    void deliver_to_group(std::string_view filter, const Outgoing& message,
                          std::string_view passed);
    // Delivers at QoS 0 to one member, or adds this set to `passed` and returns the set to try.
    std::optional<GroupId> deliver_unlogged_to_group(std::string_view filter,
                                                     const Outgoing& message, std::string& passed);
    // Hands to other members the shared-subscription messages that a gateway acknowledges only
    // because its client may no longer read them. Call before the acknowledgements are applied.
    void reassign_messages_denied_to_client(const Ack& command, StreamId stream);

    // Call when a session has joined the group. Returns the peer items that its SUBACK must wait
    // for, without which other sets would believe that no member is connected here.
    PeerItemRefs on_subscriber_joined(std::string_view filter);
    void on_subscriber_left(const Session& session, std::string_view filter);
    // Call when the layout or the format level has changed.
    void on_layout_changed(std::string_view filter);
    // Offers the messages that wait for offline members to the others, now that `session` is among
    // them. `session` is null if the new member is in another set.
    void reassign_messages_of_offline_members(std::string_view filter, const Session* session);
    // Applies a kPresence of another set.
    void receive_counts(GroupId from, std::string_view filter, const Presence& counts);
    // Calls reassign_messages_of_offline_members() for all groups of the session.
    void on_attached(const Session& session);
    // Offers the messages that wait in the session's inbox to the other members of its groups.
    void redistribute_inbox(const Session& session);
    // Calls redistribute_inbox() if the session has a shared subscription.
    void on_detached(const Session& session);

    void end_entry();

    // Does a slice of redistribute_inbox() below level 22, returns the units done and sets `more`.
    // If it sets `work.set`, the caller must park the rest until the peer channel to that set has
    // space.
    std::uint32_t redistribute_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Purges the inbox of a session that has ended. What it had from groups goes to other members.
    std::uint32_t purge_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Returns whether the shared subscription with this index has subscribers in that other set.
    [[nodiscard]] bool has_member_in(std::uint32_t slot, GroupId set) const;

private:
    bool reassign_item_to_other_member(const Item& item, const ItemMessage& message,
                                       const Session* from);
    // Returns a connected subscriber that lacks_capacity(), preferably a busy set, or null.
    [[nodiscard]] const Member* find_full_connected_member(const Group& group) const;
    void on_room_changed(const Session& session, bool has_come_or_gone);
    void reassign_offline_backlog_to_session(const Session& session);

    Context& context_;
    SessionTable& session_table_;
    const Items& item_store_;
    WorkList& work_list_;
    Peers& peer_channels_;
    Groups& subscription_groups_;
    InboxStore& inbox_store_;
    Inboxes& inboxes_;
    SharedSubscriberCounts& shared_subscriber_counts_;
    const SessionUsers& session_users_;
    SharedDispatch dispatch_;
    SharedBacklogs backlogs_;
};

}  // namespace causeway::state
