// Holds, finds and stores the sessions of a set, and decides nothing about them. Apply thread only.
//
// Invariants:
// - A client id has at most one session. Neither a session's id nor an epoch is ever used twice.
// - A session is found by its epoch exactly while it is attached.
// - A session stays at one address until erase(), so other parts may point to it until then.
// - Whoever changes what a session's row holds calls mark(), and the next flush() writes the row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include "core/state/session/inbox_ranks.h"
#include "core/state/session/session_lists.h"
#include "core/state/table/context.h"
#include "core/state/table/session.h"

namespace causeway::state {

class SessionTable {
public:
    explicit SessionTable(Context& context) : context_(context) {}

    // Returns false if a row is damaged.
    bool load();
    void flush();
    void mark(Session& session);

    // Creates and returns a session. Precondition: the client has none.
    Session& create(std::string_view client_id);
    // Makes the connection own the session, under a new epoch. Precondition: it has no owner.
    void attach(Session& session, StreamId stream, std::uint64_t nonce);
    void detach(Session& session);
    // Erases the session and its row. Precondition: no other part points to it.
    void erase(Session& session);

    // Only stored(), all() and lists() also return the sessions that a split has orphaned.
    [[nodiscard]] Session* stored(std::uint64_t id);
    // Returns whether the connection with this epoch owns a session, even an orphaned one.
    [[nodiscard]] bool has_epoch(std::uint64_t epoch) const { return by_epoch_.contains(epoch); }
    [[nodiscard]] Session* find(std::uint64_t id) { return unless_orphaned(stored(id)); }
    [[nodiscard]] Session* of_client(std::string_view client_id);
    // Returns the session owned under `epoch` on this command channel, or null if that is stale.
    [[nodiscard]] Session* owner(std::uint64_t epoch, StreamId stream);
    // Returns the session owned under `epoch` on any command channel, or null.
    [[nodiscard]] Session* of_epoch(std::uint64_t epoch);
    using ById = absl::btree_map<std::uint64_t, std::unique_ptr<Session>>;
    [[nodiscard]] const ById& all() { return by_id_; }
    [[nodiscard]] const SessionLists& lists() const { return lists_; }
    [[nodiscard]] InboxRanks& ranks() { return ranks_; }
    // Call at start-up, when the session's inbox has been read.
    void loaded(Session& session);

    [[nodiscard]] std::size_t size() const { return by_id_.size(); }
    [[nodiscard]] std::size_t attached() const { return by_epoch_.size(); }
    // These two functions estimate heap memory without visiting each session.
    [[nodiscard]] std::size_t sessions_bytes() const;
    [[nodiscard]] std::size_t indexes_bytes() const;

private:
    [[nodiscard]] Session* unless_orphaned(Session* session) const {
        return session != nullptr && context_.is_ghost(session->client_id) ? nullptr : session;
    }

    Context& context_;
    ById by_id_;
    SessionLists lists_;
    InboxRanks ranks_;
    absl::flat_hash_map<std::string_view, Session*> by_client_;  // views of Session::client_id
    absl::flat_hash_map<std::uint64_t, Session*> by_epoch_;      // attached sessions
    std::vector<std::uint64_t> dirty_;
    std::size_t client_id_bytes_ = 0;  // on the heap
};

}  // namespace causeway::state
