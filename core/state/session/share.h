// Shared subscriptions: whose turn it is, and what becomes of messages whose member left (MQTT 5.0
// §4.8.2). The set of a topic chooses among its own sessions and the other sets with members; a
// message that another set was chosen for goes there by peer channel, and that set chooses among
// its sessions. From level 12 on every set knows how ready the members of the others are
// (presences.h), and passes on what it has no connected member for. Apply thread only.
//
// Invariants:
// - A message goes to one member of a group: the next in turn among those that are readiest.
// - Only a member that may read a message is chosen for it (users.h). A set that was chosen and has
//   no such member adds itself to PeerItem::passed, and is not chosen for that message again.
// - A set sends its presence before it passes on a message, so that no message circles forever.
// - Unlogged messages have a turn of their own, so they change nothing that is replicated.
// - Regrouping takes a message out of an inbox only after it has handed it to another member.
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
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

[[nodiscard]] bool is_in_a_group(const Session& session);

class Sharing {
public:
    struct Uses {
        SessionTable& table;
        const Items& items;
        WorkList& work;
        const Streams& streams;
        Peers& peers;
        Groups& groups;
        InboxStore& store;
        Inboxes& inboxes;
        Presences& presences;
        const Users& users;
    };
    Sharing(Context& context, const Uses& uses)
        : context_(context),
          table_(uses.table),
          items_(uses.items),
          work_(uses.work),
          streams_(uses.streams),
          peers_(uses.peers),
          groups_(uses.groups),
          store_(uses.store),
          inboxes_(uses.inboxes),
          presences_(uses.presences),
          users_(uses.users) {}

    struct Chosen {
        Member member;
        std::string_view filter;
    };
    // Returns the next member in turn of the group in this slot, or nullopt if none can take it.
    std::optional<Chosen> choose_for(std::uint32_t slot, const Outgoing& message, bool unlogged);
    // Returns the member as a recipient. Precondition: the member is a session.
    static Recipient recipient_of(const Member& member, std::string_view filter);
    // Sends the message to `set`, which chooses among its own members of the group.
    void send_to_group_of(GroupId set, std::string_view filter, const Outgoing& message,
                          std::string_view passed = {});
    // Delivers a message from another set to one member of a shared subscription.
    void deliver_to_group(std::string_view filter, const Outgoing& message,
                          std::string_view passed);
    // Delivers at QoS 0 to one member, or adds this set to `passed` and returns the set to try.
    std::optional<GroupId> deliver_unlogged_to_group(std::string_view filter,
                                                     const Outgoing& message, std::string& passed);
    // Hands to other members the shared-subscription messages that a gateway acknowledges only
    // because its client may no longer read them. Call before the acknowledgements are applied.
    void reassign_unreadable(const Ack& command, StreamId stream);

    // Call when a session has joined the group. Returns the peer items that its SUBACK must wait
    // for, without which other sets would believe that no member is connected here.
    PeerItemRefs on_joined(std::string_view filter);
    void on_left(const Session& session, std::string_view filter);
    // Call when the layout or the format level has changed.
    void on_layout_changed(std::string_view filter);
    // Offers the messages that wait for offline members to the others, now that `session` is among
    // them. `session` is null if the new member is in another set.
    void wake_group(std::string_view filter, const Session* session);
    // Calls wake_group() for all groups of the session.
    void on_attached(const Session& session);
    // Offers the messages that wait in the session's inbox to the other members of its groups.
    void regroup(const Session& session);
    // Calls regroup() if the session is a member of any group.
    void on_detached(const Session& session);

    void end_entry();

    // Does a slice of regroup(), returns the units done and sets `more`. If it sets `work.set`, the
    // caller must park the rest until the peer channel to that set has space.
    std::uint32_t regroup_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Purges the inbox of a session that has ended. What it had from groups goes to other members.
    std::uint32_t purge_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Returns whether the group in this slot has members in that other set.
    [[nodiscard]] bool has_member_in(std::uint32_t slot, GroupId set) const;

private:
    struct GroupChoice {
        explicit GroupChoice(const Outgoing& of) : message(of) {}

        const Outgoing& message;
        std::string_view passed;         // see PeerItem::passed
        bool own_sessions_only = false;  // another set has chosen this set
        bool unlogged = false;
        bool keep = false;      // an offline member may get the message, for its return
        int readiness_min = 1;  // see readiness_of()
        const Session* except = nullptr;
        bool paced = false;  // from a backlog that can wait: skip members that would drop it
    };
    struct Readiness {
        int readiness = 0;
        std::uint32_t members = 1;  // how many members have this readiness
    };
    [[nodiscard]] Readiness readiness_of(const Member& member, const GroupChoice& choice) const;
    // Returns the member whose turn it is, of those that are readiest, or null.
    const Member* choose(Group& group, const GroupChoice& choice);
    [[nodiscard]] bool may_read(const Member& member, const Outgoing& message) const;
    // Returns a pseudo-random one of the readiest members that may read the message, or null.
    const Member* choose_at_random(const Group& group, const GroupChoice& choice);
    void add_self_to_passed(const Group& group, const Outgoing& message, std::string& passed) const;
    const Member* choose_on_arrival(Group& group, const Outgoing& message, std::string_view passed);
    void deliver_to_member(const Member& member, std::string_view filter, const Outgoing& message,
                           bool paced = false);
    bool hand_over(const Item& item, const ItemMessage& message, const Session* from);
    // Returns whether the member would have to drop further messages of a backlog.
    [[nodiscard]] bool lacks_capacity(const Member& member) const;
    // Returns a connected member that lacks_capacity(), preferably a busy set, or null.
    [[nodiscard]] const Member* member_to_wait_for(const Group& group) const;
    void mark_stranded(Group& group);
    void wake_groups(const Session& session);

    Context& context_;
    SessionTable& table_;
    const Items& items_;
    WorkList& work_;
    const Streams& streams_;
    Peers& peers_;
    Groups& groups_;
    InboxStore& store_;
    Inboxes& inboxes_;
    Presences& presences_;
    const Users& users_;
    std::uint64_t unlogged_draws_ = 0;
};

}  // namespace causeway::state
