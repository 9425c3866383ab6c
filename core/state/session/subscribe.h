// Applies SUBSCRIBE and UNSUBSCRIBE, and keeps each session's subscriptions. Apply thread only.
//
// Invariants:
// - Session::subscriptions is sorted by filter and holds no filter twice. Each subscription has one
//   row and is in the index once.
// - A replaced subscription misses no message, and one refused for a quota changes nothing.
// - Other sets that a filter reaches are told of it with its first subscription here, and are told
//   that it is over with the last. For a folded subscription they are told its fold instead.
// - Unsubscribing drops nothing from an inbox.
// - No other set is notified of a subscription to a queue, as the gateway fetches its messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/session/audiences.h"
#include "core/state/session/drop_notices.h"
#include "core/state/session/events.h"
#include "core/state/session/folds.h"
#include "core/state/session/hints.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/session/share.h"
#include "core/state/session/subscription_index.h"
#include "core/state/table/context.h"
#include "core/state/table/interests.h"
#include "core/state/table/peers.h"
#include "core/state/table/work.h"

namespace causeway::state {

// The time of an entry is that of its proposal, and a lagging set applies it seconds later. So from
// level 21 on, a SUBSCRIBE's wait begins with the first step after kSubackWaitFirstCheckMs, which
// is proposed only once the SUBSCRIBE is applied. Until then `items_before` is
// kSubackWaitNotStarted.
inline constexpr SetMs kSubackWaitFirstCheckMs = 250;
inline constexpr std::uint64_t kSubackWaitNotStarted = ~std::uint64_t{0};
// A SUBACK waits at most this long for sets that have its interests already, but have not yet been
// asked for its retained messages.
inline constexpr SetMs kRetainedAsksWaitMs = 1'000;

class Subscriptions {
public:
    struct Uses {
        SessionTable& session_table;
        WorkList& work_list;
        Peers& peer_channels;
        Interests& interests;
        RuleEvents& rule_events;
        InboxStore& inbox_store;
        DropNotices& drop_notices;
        SubscriptionIndex& subscription_index;
        SharedSubscriptions& shared_subscriptions;
        RoutingHints& routing_hints;
        Inboxes& inboxes;
        const SessionUsers& session_users;
    };
    Subscriptions(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          work_list_(uses.work_list),
          peer_channels_(uses.peer_channels),
          interests_(uses.interests),
          rule_events_(uses.rule_events),
          inbox_store_(uses.inbox_store),
          drop_notices_(uses.drop_notices),
          subscription_index_(uses.subscription_index),
          shared_subscriptions_(uses.shared_subscriptions),
          routing_hints_(uses.routing_hints),
          audiences_(context, {uses.session_table, uses.inbox_store.audience_logs(), uses.inboxes,
                               uses.subscription_index, uses.session_users}) {}

    [[nodiscard]] Audiences& audiences() { return audiences_; }

    // Reads the subscriptions of the sessions that were loaded. Returns false if a row is damaged.
    bool load();

    // Applies SUBSCRIBE. `answer` gets one reason code a filter. Returns kStale if the command is
    // not from the owner, and kLater if the reply waits for other sets (deferred_replies.h).
    ResultCode subscribe(const Subscribe& command, const CommandHeader& header,
                         std::string& answer);
    // Returns the replays of retained messages that subscribe() has asked for, from level 12 on.
    [[nodiscard]] std::vector<WorkItem> take_requested_retained_replays() {
        return std::exchange(requested_replays_, {});
    }
    ResultCode unsubscribe(const Unsubscribe& command, StreamId stream, std::string& answer);
    // Unsubscribes from one filter, whoever asks. Returns false if it was not subscribed.
    bool remove_subscription(Session& session, std::string_view filter);
    // Appends the session's SessionQueues to `answer`, from level 3 on.
    void append_queue_filters(Session& session, std::string& answer) const;
    // Appends SessionQueues to the answer of an OPEN, with shared subscriptions from level 22 on.
    void append_resumed_subscriptions(Session& session, std::string& answer) const;
    // Call when the session ends. Makes no events.
    void unsubscribe_all(Session& session);
    // Call it when the session's read filter has changed.
    void reindex_session(Session& session) { subscription_index_.reindex_session(session); }

    // These end the wait of the SUBSCRIBE with the id `waiting`: confirm_subscription() keeps the
    // subscription, and roll_back_subscription() removes it. Neither touches one that a newer
    // SUBSCRIBE has replaced.
    void confirm_subscription(Session& session, std::string_view filter, std::uint64_t waiting);
    void roll_back_subscription(Session& session, std::string_view filter, std::uint64_t waiting);

    // Fits the interests and hints for the session's subscriptions to the layout.
    void refresh_interests(const Session& session);
    // Does a slice of refresh_interests() for all sessions; returns the units done and sets `more`.
    std::uint32_t refresh_interests_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    [[nodiscard]] bool is_queue_subscription(std::string_view filter) const;
    // Returns the filter's reason code. `waiting` gets what the filter waits for, and
    // `retained_asks` the last request for retained messages to each other set.
    char subscribe_to_filter(Session& session, const SubscriptionRequest& request,
                             WaitingSubscribe& waiting, PeerItemRefs& retained_asks);
    // Announces a new subscription to other sets. Returns the items that its SUBACK waits for.
    PeerItemRefs announce_interest(const Session& session, const Subscription& held, bool across,
                                   bool alone);
    // Asks other sets for matching retained messages, and returns those peer items.
    PeerItemRefs ask_peers_for_retained(const Session& session, const SubscriptionRequest& request);
    // Call before `held` ends, or is replaced by a subscription at QoS 0.
    void keep_order_on_qos_downgrade(Session& session, const Subscription& held);
    void store_subscription_row(const Session& session, const Subscription& subscription);
    void unsubscribe_from_filter(Session& session, SubscriptionSet::iterator at);

    Context& context_;
    SessionTable& session_table_;
    WorkList& work_list_;
    Peers& peer_channels_;
    Interests& interests_;
    RuleEvents& rule_events_;
    InboxStore& inbox_store_;
    DropNotices& drop_notices_;
    SubscriptionIndex& subscription_index_;
    SharedSubscriptions& shared_subscriptions_;
    RoutingHints& routing_hints_;
    Audiences audiences_;
    FilterFolds filter_folds_{context_, interests_, subscription_index_};
    std::vector<WorkItem> requested_replays_;
};

}  // namespace causeway::state
