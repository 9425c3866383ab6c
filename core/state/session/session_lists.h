// The sessions of a set in the order of their client ids, so that an operator's page needs no
// scan. Apply decides nothing by them. SessionTable keeps them; apply thread only.
//
// Invariants:
// - `all` holds every session. The other two hold those whose flag `backlog` or `dropped` in
//   Session::listed is set, which is right as of the last commit.
// - A subscriber that keeps up never changes lists, since messages in flight are no backlog.
#pragma once

#include <string_view>

#include <absl/container/btree_set.h>

#include "core/state/table/session.h"

namespace causeway::state {

struct ByClientId {
    using is_transparent = void;
    static std::string_view id_of(std::string_view id) { return id; }
    static std::string_view id_of(const Session* session) { return session->client_id; }
    bool operator()(const auto& a, const auto& b) const { return id_of(a) < id_of(b); }
};
using SessionList = absl::btree_set<const Session*, ByClientId>;

struct SessionLists {
    SessionList all;
    SessionList backlog;
    SessionList dropped;

    // Adds the session to the lists that its inbox calls for, and removes it from the others.
    void update(Session& session) {
        if (const Inbox* inbox = session.inbox.get()) {
            const bool waits =
                inbox->messages > (session.connection.attached ? sent_count(session) : 0);
            session.rows.in_backlog = place(session, backlog, session.rows.in_backlog, waits);
            session.rows.in_dropped =
                place(session, dropped, session.rows.in_dropped, inbox->dropped != 0);
        }
    }
    void erase(Session& session) {
        session.rows.in_backlog = place(session, backlog, session.rows.in_backlog, false);
        session.rows.in_dropped = place(session, dropped, session.rows.in_dropped, false);
        all.erase(&session);
    }

private:
    // Returns whether the session is in the list now.
    static bool place(const Session& session, SessionList& list, bool listed, bool belongs) {
        if (belongs && !listed) {
            list.insert(&session);
        } else if (listed && !belongs) {
            list.erase(&session);
        }
        return belongs;
    }
};

}  // namespace causeway::state
