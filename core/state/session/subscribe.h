// Applies SUBSCRIBE and UNSUBSCRIBE, and keeps each session's subscriptions. Apply thread only.
//
// Invariants:
// - Session::subscriptions is sorted by filter and holds no filter twice. Each subscription has one
//   row and is linked in the index once.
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
// level 21 on, a SUBSCRIBE's wait begins with the first step after kFirstWaitCheckMs, which is
// proposed only once the SUBSCRIBE is applied. Until then `items_before` is kWaitNotChecked.
inline constexpr SetMs kFirstWaitCheckMs = 250;
inline constexpr std::uint64_t kWaitNotChecked = ~std::uint64_t{0};

class Subscriptions {
public:
    struct Uses {
        SessionTable& table;
        WorkList& work;
        Peers& peers;
        Interests& interests;
        Events& events;
        InboxStore& store;
        DropNotices& notices;
        SubscriptionIndex& index;
        Sharing& sharing;
        Hints& hints;
    };
    Subscriptions(Context& context, const Uses& uses)
        : context_(context),
          table_(uses.table),
          work_(uses.work),
          peers_(uses.peers),
          interests_(uses.interests),
          events_(uses.events),
          store_(uses.store),
          notices_(uses.notices),
          index_(uses.index),
          sharing_(uses.sharing),
          hints_(uses.hints) {}

    // Reads the subscriptions of the sessions that were loaded. Returns false if a row is damaged.
    bool load();

    // Applies SUBSCRIBE. `answer` gets one reason code a filter. Returns kStale if the command is
    // not from the owner, and kLater if the reply waits for other sets (deferred_replies.h).
    ResultCode subscribe(const Subscribe& command, const CommandHeader& header,
                         std::string& answer);
    // Returns the replays of retained messages that subscribe() has asked for, from level 12 on.
    [[nodiscard]] std::vector<WorkItem> take_replays() { return std::exchange(replays_, {}); }
    ResultCode unsubscribe(const Unsubscribe& command, StreamId stream, std::string& answer);
    // Unsubscribes from one filter, whoever asks. Returns false if it was not subscribed.
    bool remove(Session& session, std::string_view filter);
    // Appends the session's SessionQueues to `answer`, from level 3 on.
    void append_queue_filters(Session& session, std::string& answer) const;
    // Appends SessionQueues to the answer of an OPEN, with shared subscriptions from level 22 on.
    void describe_resumed(Session& session, std::string& answer) const;
    // Call when the session ends. Makes no events.
    void unsubscribe_all(Session& session);
    // Call it when the session's read filter has changed.
    void reindex(Session& session) { index_.reindex(session); }

    // End the wait of the SUBSCRIBE with the id `waiting`: confirm() keeps the subscription, and
    // roll_back() removes it. Neither touches one that a newer SUBSCRIBE has replaced.
    void confirm(Session& session, std::string_view filter, std::uint64_t waiting);
    void roll_back(Session& session, std::string_view filter, std::uint64_t waiting);

    // Fits the interests and hints for the session's subscriptions to the layout.
    void refresh_interests(const Session& session);
    // Does a slice of refresh_interests() for all sessions; returns the units done and sets `more`.
    std::uint32_t refresh_interests_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    [[nodiscard]] bool names_queue(std::string_view filter) const;
    // Returns the filter's reason code. `waiting` gets what the filter waits for.
    char subscribe_one(Session& session, const SubscriptionRequest& request,
                       WaitingSubscribe& waiting);
    // Announces a new subscription to other sets. Returns the items that its SUBACK waits for.
    PeerItemRefs announce_interest(const Session& session, const Subscription& held, bool across,
                                   bool alone);
    // Asks other sets for matching retained messages, and returns those peer items.
    PeerItemRefs request_retained(const Session& session, const SubscriptionRequest& request);
    // Call before `held` ends, or is replaced by a subscription at QoS 0.
    void note_qos_downgrade(Session& session, const Subscription& held);
    void write(const Session& session, const Subscription& subscription);
    void unsubscribe_one(Session& session, SubscriptionSet::iterator at);

    Context& context_;
    SessionTable& table_;
    WorkList& work_;
    Peers& peers_;
    Interests& interests_;
    Events& events_;
    InboxStore& store_;
    DropNotices& notices_;
    SubscriptionIndex& index_;
    Sharing& sharing_;
    Hints& hints_;
    Folds folds_{context_, interests_, index_};
    std::vector<WorkItem> replays_;
};

}  // namespace causeway::state
