// Turns one message into its copies: for the sessions that subscribe, for one member of each shared
// subscription (a group), and for other sets. Apply thread only.
//
// Invariants:
// - A session gets one copy for all its plain subscriptions that match, and one more for each group
//   that chooses it. Another set gets its copies by that rule too.
// - Copies for plain subscriptions are made in the order of session ids, not that of the index.
// - A message that came from another set is not passed on again.
// - A message that is not in the log touches no inbox and no row.
// - The lists in this object describe one message, so nothing called from here may fan out another.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/state/session/audiences.h"
#include "core/state/session/inbox.h"
#include "core/state/session/share.h"
#include "core/state/session/subscription_index.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class Fanout {
public:
    Fanout(Context& context, Peers& peers, SubscriptionIndex& index, Inboxes& inboxes,
           SharedSubscriptions& sharing, Audiences& audiences)
        : context_(context),
          peer_channels_(peers),
          subscription_index_(index),
          inboxes_(inboxes),
          shared_subscriptions_(sharing),
          audiences_(audiences) {}

    // Hands the message to every session with a matching subscription, appended to inboxes or
    // pushed at once, and to the peer channels to other sets that have such sessions, one item
    // each. Returns how many sessions and sets it went to.
    std::size_t deliver(const Outgoing& message);
    // Delivers a message under a spread prefix to shared subscriptions, and forwards it if the
    // prefix's owner has to `retain` it or may have plain subscribers. Returns false if it went
    // nowhere. It runs in the publisher's home set.
    bool deliver_spread_topic_in_home_set(Outgoing message, bool retain);
    void forward_to_topic_owner(const Outgoing& message, bool retain_only);
    std::size_t deliver_locally(const Outgoing& message);
    // Lists the other sets that want an unlogged publish, which goes only to connections at QoS 0.
    // For a message without subscribers. Returns whether it went to a topic of another platform,
    // and then tells the leader.
    bool note_if_unserved(const Outgoing& message);
    struct InterestedRemoteSets {
        std::vector<GroupId> sets;
        // This has each set's shared subscriptions, encoded as in Publish::groups.
        std::map<GroupId, std::string> groups;
    };
    // Returns the other sets that want the message. With `at_home`, `sets` has at most the owner.
    InterestedRemoteSets deliver_unlogged(const Outgoing& message, bool at_home);
    // Delivers an unlogged publish that came from another set, to this set's connections only.
    void deliver_unlogged_locally(const Outgoing& message);
    [[nodiscard]] bool has_subscribers(std::string_view topic);
    // Returns false if deliver_spread_topic_in_home_set() would forward only retained messages of
    // this topic.
    [[nodiscard]] bool is_wanted_by_prefix_owner(std::string_view topic) {
        return subscription_index_.highest_plain_qos(topic).has_value();
    }
    // Returns a set whose peer channel is full and that may want this topic above QoS 0, or 0.
    [[nodiscard]] GroupId find_set_with_full_channel(std::string_view topic);
    // Returns whether a copy above QoS 0 may have to wait in a set whose inboxes are all full.
    [[nodiscard]] bool may_reach_set_with_full_inboxes(std::string_view topic);

private:
    enum class SharedSubscriptionDelivery : std::uint8_t { kNone, kLogged, kUnlogged };
    void collect_recipients(const Outgoing& message, SharedSubscriptionDelivery to_groups,
                            bool groups_only = false);
    // Returns how many copies went to other sets for their shared subscriptions.
    std::size_t forward_for_shared_subscriptions(const Outgoing& message);
    void choose_shared_subscriber(std::uint32_t slot, const Outgoing& message,
                                  SharedSubscriptionDelivery to_groups);
    void merge_targets_into_recipients();
    [[nodiscard]] bool should_drop_qos0_copy_for_busy_set(const Outgoing& message, GroupId set);
    // Returns whether a split has orphaned the session, or a member of the audience that it is.
    [[nodiscard]] bool stands_for_orphan(const Session& session) const;
    // Notes that the other half wants the message, if so. Returns true if nobody here is left.
    bool leave_to_other_half(const Session& session);
    // Returns whether the target stands for subscriptions above QoS 0 in `set`.
    [[nodiscard]] bool wants_above_qos0(const MatchTarget& target, GroupId set) const;
    [[nodiscard]] bool wants_above_qos0(std::string_view topic, GroupId set);
    void deliver_to_recipients(const Outgoing& message, bool attached_only);

    Context& context_;
    Peers& peer_channels_;
    SubscriptionIndex& subscription_index_;
    Inboxes& inboxes_;
    SharedSubscriptions& shared_subscriptions_;
    Audiences& audiences_;
    bool has_audience_recipient_ = false;
    // These lists are kept between messages only for their capacity.
    std::vector<MatchTarget> matched_targets_;
    std::vector<Recipient> recipients_;
    std::vector<GroupId> interested_sets_;
    std::vector<SharedSubscriptions::ChosenSubscriber> chosen_shared_subscribers_;
};

}  // namespace causeway::state
