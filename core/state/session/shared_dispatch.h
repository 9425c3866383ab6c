// Chooses the member of a shared subscription (a group) that gets a message, and gives it the
// message. A member is a session of this set, or another set, which then chooses among its own.
// It is a part of SharedSubscriptions (share.h). Apply thread only.
//
// Invariants:
// - A message goes to the next in turn among the members that are readiest.
// - From level 22 on, a message that must wait goes behind the group's backlog, so that one inbox
//   has them in order. That inbox is listed in Group::backlog (shared_backlogs.h).
// - Only a member that may read a message is chosen for it (users.h). A set that was chosen and has
//   no such member adds itself to PeerItem::passed, and is not chosen for that message again.
// - A set sends its presence before it passes on a message, so that no message circles forever.
// - Unlogged messages have a turn of their own, so they change nothing that is replicated.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/session/groups.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/presences.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/streams.h"

namespace causeway::state {

inline constexpr std::string_view kHandedOver =
    "handed to another member of the shared subscription";

struct SubscriberCriteria {
    explicit SubscriberCriteria(const Outgoing& of) : message(of) {}

    const Outgoing& message;
    std::string_view tried_sets;       // These sets had no member that may read the message.
    bool local_sessions_only = false;  // Another set has chosen this set.
    bool unlogged = false;
    bool allows_offline_member = false;
    int readiness_rank_min = 1;  // Less ready members are not chosen.
    const Session* excluded_session = nullptr;
    bool skips_full_members = false;  // The message is from a backlog, and can wait.
    bool needs_inbox_space = false;   // No session is chosen whose inbox would drop a message.
};

// Returns the message of an inbox item, to be given to another member.
[[nodiscard]] Outgoing outgoing_of(const Item& item, const ItemMessage& message);

class SharedDispatch {
public:
    struct Uses {
        const Streams& command_channels;
        Peers& peer_channels;
        Groups& subscription_groups;
        const InboxStore& inbox_store;
        Inboxes& inboxes;
        SharedSubscriberCounts& shared_subscriber_counts;
        const SessionUsers& session_users;
    };
    SharedDispatch(Context& context, const Uses& uses)
        : context_(context),
          command_channels_(uses.command_channels),
          peer_channels_(uses.peer_channels),
          subscription_groups_(uses.subscription_groups),
          inbox_store_(uses.inbox_store),
          inboxes_(uses.inboxes),
          shared_subscriber_counts_(uses.shared_subscriber_counts),
          session_users_(uses.session_users) {}

    // These two return the member that is to get the message, or null. The caller must deliver it.
    const Member* choose_member(Group& group, const SubscriberCriteria& choice);
    const Member* choose_for_forwarded_message(Group& group, const Outgoing& message,
                                               std::string_view passed);
    void add_self_to_tried_sets(const Group& group, const Outgoing& message,
                                std::string& passed) const;

    // Returns the subscriber as a recipient. Precondition: it is a session, and not another set.
    static Recipient recipient_of(const Member& member, std::string_view filter);
    void deliver_to_member(const Member& member, std::string_view filter, const Outgoing& message,
                           bool paced = false, bool was_passed_on = false);
    // Sends the message to `set`, which chooses among its own members of the group.
    void send_to_group_of(GroupId set, std::string_view filter, const Outgoing& message,
                          std::string_view passed = {});

    [[nodiscard]] bool may_read(const Member& member, const Outgoing& message) const;
    // Returns whether the subscriber, a session or a set, would drop further messages of a backlog.
    [[nodiscard]] bool lacks_capacity(const Member& member) const;

private:
    struct MemberReadiness {
        int readiness = 0;
        std::uint32_t members = 1;  // So many members have this readiness.
    };
    struct RankedMember {
        const Member* member = nullptr;
        int readiness = 0;
    };
    [[nodiscard]] MemberReadiness readiness_of(const Member& member,
                                               const SubscriberCriteria& choice) const;
    [[nodiscard]] MemberReadiness readiness_of_set(const Member& member,
                                                   const SubscriberCriteria& choice) const;
    // Returns the first of the readiest members, from the one with the index `first` on.
    RankedMember find_readiest(Group& group, std::size_t first, const SubscriberCriteria& choice);
    // Returns the subscriber whose turn it is, among those best able to take a message.
    RankedMember choose_next_in_turn(Group& group, const SubscriberCriteria& choice);
    // Returns a pseudo-random subscriber among those that may read the message and are best able to
    // take it now, or null.
    const Member* choose_at_random(const Group& group, const SubscriberCriteria& choice);
    // Returns the session whose inbox has the newest of the group's backlog, if it can take more.
    [[nodiscard]] const Member* find_last_backlog_holder(Group& group,
                                                         const SubscriberCriteria& choice) const;
    // Returns whether the other set that was chosen last is to get this message too.
    [[nodiscard]] bool continues_backlog_of(const Member& set, const Turn& turn, int best_readiness,
                                            const SubscriberCriteria& choice) const;
    [[nodiscard]] bool has_inbox_space(const Member& member, const Outgoing& message) const;

    Context& context_;
    const Streams& command_channels_;
    Peers& peer_channels_;
    Groups& subscription_groups_;
    const InboxStore& inbox_store_;
    Inboxes& inboxes_;
    SharedSubscriberCounts& shared_subscriber_counts_;
    const SessionUsers& session_users_;
    std::uint64_t qos0_random_choice_count_ = 0;
};

}  // namespace causeway::state
