// Shared subscriptions: whose turn it is, and what becomes of messages whose member left (MQTT 5.0
// §4.8.2). The set of a topic chooses among its own sessions and the other sets with members; a
// message that another set was chosen for goes there by its stream, and that set chooses among its
// sessions. From level 6 on every set knows how ready the members of the others are (presences.h),
// and passes on what it has no connected member for. Apply thread only.
//
// Invariants:
// - A message goes to one member of a group: the next in turn among those that are readiest.
// - Only a member that may read a message is chosen for it (users.h). A set that was chosen and has
//   no such member adds itself to PeerItem::passed, and is not chosen for that message again.
// - A set tells its presence before it passes on what it was sent, so nothing goes round in
// circles.
// - Messages that are not in the log have a turn of their own, so they change nothing that is
//   replicated.
// - Regrouping takes a message out of an inbox only after it has handed it to another member.
// - A session that is attached keeps what is in flight to it. One that is away or has ended hands
//   over nothing that it was sent at QoS 2.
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

class Sharing {
public:
    // The parts it works with.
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
    // Effect: the turn of the group in this slot moves on. Nothing: no member can take the message.
    std::optional<Chosen> choose_for(std::uint32_t slot, const Outgoing& message, bool unlogged);
    // Precondition: the member is a session.
    static Recipient recipient_of(const Member& member, std::string_view filter);
    // Effect: the other set is to choose among its members.
    void send_to_group_of(GroupId set, std::string_view filter, const Outgoing& message,
                          std::string_view passed = {});
    // A message for one member of a shared subscription, from another set.
    void deliver_to_group(std::string_view filter, const Outgoing& message,
                          std::string_view passed);
    // The same at QoS 0. Returns the set to pass it on to, and has then added this one to `passed`.
    std::optional<GroupId> deliver_unlogged_to_group(std::string_view filter,
                                                     const Outgoing& message, std::string& passed);
    // Before the acknowledgements are performed. A gateway also acknowledges what it has dropped
    // because the client may no longer read it. Effect: other members get what of that was a
    // group's.
    void take_back(const Ack& command, StreamId stream);

    // A session has joined the group. Returns the items that its SUBACK must wait for, without
    // which other sets would believe that nobody is connected here.
    AskedSets joined(std::string_view filter);
    void left(const Session& session, std::string_view filter);
    // The layout or the level has changed.
    void fit(std::string_view filter);
    // Effect: what waits for members that are away is offered to the others, now that the session
    // is among them. Null: one of another set is.
    void wake_group(std::string_view filter, const Session* session);
    // The same for all its groups.
    void attached(const Session& session);
    // Effect: what waits in the session's inbox is offered to the other members.
    void regroup(const Session& session);
    // The same, if it is a member of any group.
    void detached(const Session& session);

    void end_entry();

    // Slices of long work; each returns the units done and sets `more`. With `work.set` set
    // afterwards, the rest is to be parked until the stream to that set has room.
    std::uint32_t regroup_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Purges the inbox of a session that has ended. What it had from groups goes to other members.
    std::uint32_t purge_slice(WorkItem& work, std::uint32_t budget, bool& more);
    // Whether the group in this slot has members in that other set.
    [[nodiscard]] bool has_member_in(std::uint32_t slot, GroupId set) const;

private:
    struct GroupChoice {
        explicit GroupChoice(const Outgoing& of) : message(of) {}

        const Outgoing& message;
        std::string_view passed;         // as PeerItem has it
        bool own_sessions_only = false;  // another set has chosen this one
        bool unlogged = false;
        bool keep = false;      // who is away may get it when it comes back
        int readiness_min = 1;  // see standing()
        const Session* except = nullptr;
        bool paced = false;  // of a backlog that can wait: nobody gets it who would have to drop it
    };
    struct Standing {
        int readiness = 0;
        std::uint32_t members = 1;  // that are so ready
    };
    [[nodiscard]] Standing standing(const Member& member, const GroupChoice& choice) const;
    // The member whose turn it is, of those that are readiest; null: nobody.
    const Member* choose(Group& group, const GroupChoice& choice);
    [[nodiscard]] bool may_read(const Member& member, const Outgoing& message) const;
    // One of the readiest members that may read the message, by lot; null: nobody.
    const Member* draw(const Group& group, const GroupChoice& choice);
    void note_passing(const Group& group, const Outgoing& message, std::string& passed) const;
    const Member* choose_on_arrival(Group& group, const Outgoing& message, std::string_view passed);
    void hand_to(const Member& member, std::string_view filter, const Outgoing& message,
                 bool paced = false);
    bool hand_over(const Item& item, const ItemMessage& message, const Session* from);
    // It would have to drop more of a backlog.
    [[nodiscard]] bool lacks_room(const Member& member) const;
    // A connected member that lacks room, if possible a set whose stream is crowded; null: none.
    [[nodiscard]] const Member* awaited(const Group& group) const;
    void strand(Group& group);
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
