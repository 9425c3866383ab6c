// Holds, finds and stores the sessions of a set, and decides nothing about them. Apply thread only.
//
// Invariants:
// - A client id has at most one session. Neither a session's id nor an epoch is ever used twice.
// - A session is found by its epoch exactly while it is attached.
// - A session stays at one address until erase(), so other parts may point to it until then.
// - Whoever changes a stored field of a session calls mark_changed(), and flush() writes its row.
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
    void mark_changed(Session& session);

    // Creates and returns a session. Precondition: the client has none.
    Session& create(std::string_view client_id);
    // Makes the connection own the session, under a new epoch. Precondition: it has no owner.
    void attach(Session& session, StreamId stream, std::uint64_t nonce);
    void detach(Session& session);
    // Erases the session and its row. Precondition: no other part points to it.
    void erase(Session& session);

    // Only this function, all() and sorted_lists() also return sessions that a split has orphaned.
    [[nodiscard]] Session* find_including_moved_by_split(std::uint64_t id);
    // Returns whether the connection with this epoch owns a session, even an orphaned one.
    [[nodiscard]] bool has_epoch(std::uint64_t epoch) const {
        return sessions_by_epoch_.contains(epoch);
    }
    [[nodiscard]] Session* find(std::uint64_t id) {
        return null_if_moved_by_split(find_including_moved_by_split(id));
    }
    [[nodiscard]] Session* find_by_client_id(std::string_view client_id);
    // Returns the session owned under `epoch` on this command channel, or null if that is stale.
    [[nodiscard]] Session* find_by_connection(std::uint64_t epoch, StreamId stream);
    // Returns the session owned under `epoch` on any command channel, or null.
    [[nodiscard]] Session* find_by_epoch(std::uint64_t epoch);
    using SessionsById = absl::btree_map<std::uint64_t, std::unique_ptr<Session>>;
    [[nodiscard]] const SessionsById& all() { return sessions_by_id_; }
    [[nodiscard]] const SortedSessionLists& sorted_lists() const { return sorted_lists_; }
    [[nodiscard]] InboxSizeRanks& inbox_ranks() { return inbox_ranks_; }
    // Call at start-up, when the session's inbox has been read.
    void on_session_loaded(Session& session);

    [[nodiscard]] std::size_t size() const { return sessions_by_id_.size(); }
    [[nodiscard]] std::size_t attached_count() const { return sessions_by_epoch_.size(); }
    // These two functions estimate heap memory without visiting each session.
    [[nodiscard]] std::size_t session_memory_bytes() const;
    [[nodiscard]] std::size_t index_memory_bytes() const;

private:
    [[nodiscard]] Session* null_if_moved_by_split(Session* session) const {
        return session != nullptr && context_.is_ghost(session->client_id) ? nullptr : session;
    }

    Context& context_;
    SessionsById sessions_by_id_;
    SortedSessionLists sorted_lists_;
    InboxSizeRanks inbox_ranks_;
    // The keys of this map are views of Session::client_id.
    absl::flat_hash_map<std::string_view, Session*> sessions_by_client_id_;
    absl::flat_hash_map<std::uint64_t, Session*> sessions_by_epoch_;
    std::vector<std::uint64_t> dirty_session_ids_;
    std::size_t client_id_heap_bytes_ = 0;
};

}  // namespace causeway::state
