// Lists the sessions of a set in the order of their client ids, so that an operator's page needs no
// scan. Apply decides nothing by these lists. SessionTable keeps them. Apply thread only.
//
// Invariants:
// - `all` holds every session. The other two hold those whose flag `in_backlog` or `in_dropped` in
//   Session::rows is set, which is right as of the last commit.
// - A subscriber that keeps up never changes lists, since messages in flight are no backlog.
// - The member of an audience is always in `with_backlog`, since its messages come unseen.
#pragma once

#include <string_view>

#include <absl/container/btree_set.h>

#include "core/state/table/session.h"

namespace causeway::state {

struct ByClientId {
    using is_transparent = void;
    static std::string_view client_id_of(std::string_view id) { return id; }
    static std::string_view client_id_of(const Session* session) { return session->client_id; }
    bool operator()(const auto& a, const auto& b) const {
        return client_id_of(a) < client_id_of(b);
    }
};
using SessionList = absl::btree_set<const Session*, ByClientId>;

struct SortedSessionLists {
    SessionList all;
    SessionList with_backlog;
    SessionList with_dropped_messages;

    // Adds the session to the lists that its inbox calls for, and removes it from the others.
    void update_session(Session& session) {
        if (const Inbox* inbox = session.inbox.get()) {
            const bool waits =
                session.rows.in_audience ||
                inbox->messages > (session.connection.attached ? sent_count(session) : 0);
            session.rows.in_backlog =
                insert_or_erase(session, with_backlog, session.rows.in_backlog, waits);
            session.rows.in_dropped = insert_or_erase(session, with_dropped_messages,
                                                      session.rows.in_dropped, inbox->dropped != 0);
        }
    }
    void erase_session(Session& session) {
        session.rows.in_backlog =
            insert_or_erase(session, with_backlog, session.rows.in_backlog, false);
        session.rows.in_dropped =
            insert_or_erase(session, with_dropped_messages, session.rows.in_dropped, false);
        all.erase(&session);
    }

private:
    // Returns whether the session is in the list now.
    static bool insert_or_erase(const Session& session, SessionList& list, bool listed,
                                bool belongs) {
        if (belongs && !listed) {
            list.insert(&session);
        } else if (listed && !belongs) {
            list.erase(&session);
        }
        return belongs;
    }
};

}  // namespace causeway::state
