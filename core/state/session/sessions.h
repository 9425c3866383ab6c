// The life of a session: opening, taking over, closing and expiring. It tells the other parts of
// each change, and none of them calls back (session_parts.h). INV-one-owner, INV-epoch-fence,
// INV-session-end, INV-publisher-fence, INV-dead-gateway (docs/internals/invariants.md). Apply
// thread only.
//
// Invariants:
// - A session has at most one owner. An owner that is replaced is told so, unless its stream is
//   dead.
// - An OPEN that the owner repeats gets the same answer and changes nothing.
// - A session is reported as present only if it was resumed. One whose time is over is not resumed,
//   even if its timer has not fired yet.
// - Session::expires_at is set only while a session is detached, and then a timer is set for that
//   time. A session without an end has no timer, and below level 22 no such time either.
// - A session that ends leaves no will, subscription or timer of its own behind, only rows of its
//   inbox that long work purges.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/session/offline_sessions.h"
#include "core/state/session/events.h"
#include "core/state/session/former_owners.h"
#include "core/state/session/paced_disconnects.h"
#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/session/share.h"
#include "core/state/session/sub_devices.h"
#include "core/state/session/subscribe.h"
#include "core/state/session/users.h"
#include "core/state/session/wills.h"
#include "core/state/table/context.h"
#include "core/state/table/streams.h"

namespace causeway::state {

class Sessions {
public:
    // The parts it works with.
    struct Uses {
        SessionTable& table;
        Streams& streams;
        FormerOwners& former_owners;
        RuleEvents& events;
        Wills& wills;
        InboxStore& store;
        Inboxes& inboxes;
        SharedSubscriptions& sharing;
        Subscriptions& subscriptions;
        SessionUsers& users;
        PacedDisconnects& paced_disconnects;
        SessionQuotaOwners& tenants;
        Groups& groups;
        OfflineSessions& offline_sessions;
    };
    Sessions(Context& context, const Uses& uses)
        : context_(context),
          table_(uses.table),
          streams_(uses.streams),
          former_owners_(uses.former_owners),
          events_(uses.events),
          wills_(uses.wills),
          store_(uses.store),
          inboxes_(uses.inboxes),
          sharing_(uses.sharing),
          subscriptions_(uses.subscriptions),
          users_(uses.users),
          paced_disconnects_(uses.paced_disconnects),
          tenants_(uses.tenants),
          groups_(uses.groups),
          offline_sessions_(uses.offline_sessions) {}

    [[nodiscard]] OnlineSubDevices sub_devices() { return {context_, events_}; }

    // Effect: sets the timer of a session that will expire; also for one that was loaded.
    void arm(const Session& session);
    // Effect: moves the timers that were set by this earlier calendar.
    void follow_calendar(const Calendar& before);

    // `answer` gets an OpenAnswer. kQuotaExceeded: there is no room for another session.
    // kConflict: the session is somebody else's (users.h).
    ResultCode open(const Open& command, StreamId stream, std::string& answer);
    // kStale: it is not from the owner.
    ResultCode set_readable(const Readable& command, StreamId stream);
    // kStale: it is not from the owner. From the former owner it still counts as the last word.
    ResultCode close(const Close& command, StreamId stream);
    // Effect: the session ends, and its will fires. A connection is told that it has lost it.
    void end_now(Session& session);
    // Effect: the ghost of a split is gone, without a will or an event.
    void erase_ghost(Session& session);

    // A slice of detaching the sessions of dead streams; returns the units done and sets `more`.
    std::uint32_t detach_slice(WorkItem& item, std::uint32_t budget, bool& more);
    // The same for ending connections whose DISCONNECT has waited.
    std::uint32_t leave_slice(WorkItem& item, std::uint32_t budget, bool& more);
    void end_entry();
    // A session's timer is due: its will, its end, or neither any more.
    void on_timer(std::uint64_t session_id);
    // Effect: the session waits no more for its former owner: the new one is sent what is left.
    void on_last_word(std::uint64_t session_id);

private:
    // kOk: the client may have the session of its id, which is ended first if it was another's.
    ResultCode claim(const Open& command, std::string& answer);
    // Its owner may have acknowledged something that is not here yet, and comes by another stream.
    [[nodiscard]] bool may_owe(const Session& session, StreamId stream) const;
    // Ends what an earlier connection left. Returns the session to go on with; null: it has ended.
    Session* resumable(Session& session, const Open& command);
    void attach(Session& session, const Open& command, StreamId stream);
    // Whether a DISCONNECT joins those that wait without a look at its session, which would be
    // most of its cost. If the connection has ended already, the step finds nothing to do.
    [[nodiscard]] bool waits_unseen(std::uint64_t epoch, StreamId stream);
    // Ends a connection whose DISCONNECT has waited, if it is still there.
    void leave(std::uint64_t epoch);
    // Ends the connection; may end the session. `at`: when it was lost.
    void detach(Session& session, CloseReason reason, SetMs at, std::string_view why,
                std::string_view cause = {});
    // Precondition: it is detached.
    void end(Session& session);
    // The same for a session whose expiry has passed.
    void expire(Session& session);
    // The same for an abandoned session, as a loss. False: `session` is null.
    bool give_up(Session* session);
    void disarm(Session& session);
    // Effect: forgets the streams that the walk was for. True: it begins again, for others.
    bool end_walk(WorkItem& item);

    Context& context_;
    SessionTable& table_;
    Streams& streams_;
    FormerOwners& former_owners_;
    RuleEvents& events_;
    Wills& wills_;
    InboxStore& store_;
    Inboxes& inboxes_;
    SharedSubscriptions& sharing_;
    Subscriptions& subscriptions_;
    SessionUsers& users_;
    PacedDisconnects& paced_disconnects_;
    SessionQuotaOwners& tenants_;
    Groups& groups_;
    OfflineSessions& offline_sessions_;
};

}  // namespace causeway::state
