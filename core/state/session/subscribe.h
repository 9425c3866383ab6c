// SUBSCRIBE and UNSUBSCRIBE: the subscriptions of each session, and what begins and ends with one.
// Apply thread only.
//
// Invariants:
// - Session::subscriptions is sorted by filter and holds no filter twice. Each subscription has one
//   row and is linked in the index once.
// - A subscription that is replaced misses no message, and one that is refused for a quota changes
//   nothing.
// - Other sets that a filter reaches are told of it with its first subscription here, and are told
//   that it is over with the last. For a folded subscription they are told its fold instead.
// - Unsubscribing drops nothing from an inbox.
// - A subscription to a queue is only kept here. The gateway fetches its messages, so no other set
//   is told of it.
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

// The time of an entry is that of its proposal, and a set that is behind applies it seconds later.
// So from level 18 on, the wait of a SUBSCRIBE begins with the first step after kFirstLookMs, which
// is proposed only when the SUBSCRIBE has been applied. Until then it has kNotLookedAt items
// before.
inline constexpr SetMs kFirstLookMs = 250;
inline constexpr std::uint64_t kNotLookedAt = ~std::uint64_t{0};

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

    // Effect: reads the subscriptions of the sessions that were loaded. False: a row is damaged.
    bool load();

    // `answer` gets one reason code a filter. kStale: the command is not from the owner. kLater: it
    // waits for other sets (late_answers.h), and `answer` is what it would be now.
    ResultCode subscribe(const Subscribe& command, const CommandHeader& header,
                         std::string& answer);
    // From level 6 on: the replays of this set's retained messages that subscribe() has asked for.
    [[nodiscard]] std::vector<WorkItem> take_replays() { return std::exchange(replays_, {}); }
    ResultCode unsubscribe(const Unsubscribe& command, StreamId stream, std::string& answer);
    // Unsubscribes from one filter, whoever asks. False: the session has no such subscription.
    bool remove(Session& session, std::string_view filter);
    // Effect: from kLevelOfQueues on, appends the session's SessionQueues to `answer`.
    void tell_queues(Session& session, std::string& answer) const;
    // The same for an OPEN. From kLevelOfProvenNames on it lists the shared subscriptions too.
    void describe_resumed(Session& session, std::string& answer) const;
    // Call when the session ends. Makes no events.
    void unsubscribe_all(Session& session);
    // Call it when the session's read filter has changed.
    void reindex(Session& session) { index_.reindex(session); }

    // End the wait of the SUBSCRIBE with the id `waiting`: confirm() keeps the subscription, and
    // take_back() removes it. Neither touches one that a newer SUBSCRIBE has replaced.
    void confirm(Session& session, std::string_view filter, std::uint64_t waiting);
    void take_back(Session& session, std::string_view filter, std::uint64_t waiting);

    // Effect: fits the interests and hints for the session's subscriptions to the layout.
    void fit(const Session& session);
    // Does a slice of fit() for all sessions; returns the units done and sets `more`.
    std::uint32_t fit_slice(WorkItem& item, std::uint32_t budget, bool& more);

private:
    [[nodiscard]] bool names_queue(std::string_view filter) const;
    // Returns the filter's reason code. `waiting` gets what the filter waits for.
    char subscribe_one(Session& session, const SubscriptionRequest& request,
                       WaitingSubscribe& waiting);
    // Effect: tells other sets of a new subscription. Returns the items that its SUBACK waits for.
    AskedSets tell(const Session& session, const Subscription& held, bool across, bool alone);
    // Returns the items that ask other sets.
    AskedSets ask_retained(const Session& session, const SubscriptionRequest& request);
    // Call before `held` ends, or is replaced by a subscription at QoS 0.
    void note_lowering(Session& session, const Subscription& held);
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
