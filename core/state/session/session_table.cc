#include "core/state/session/session_table.h"

#include <string>
#include <utility>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A node of a B-tree is about three quarters full; an entry is a key and a pointer.
constexpr std::size_t kTreeEntryBytes = 16 * 4 / 3;

}  // namespace

bool SessionTable::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kSession);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [&](std::string_view key, std::string_view value) {
                         auto session = std::make_unique<Session>();
                         session->id = ByteReader(key.substr(1)).key_u64();
                         ok = decode(value, *session);
                         if (ok) {
                             client_id_heap_bytes_ += heap_bytes(session->client_id);
                             sessions_by_client_id_[session->client_id] = session.get();
                             if (session->connection.attached) {
                                 sessions_by_epoch_[session->epoch] = session.get();
                             }
                             sessions_by_id_.emplace(session->id, std::move(session));
                         }
                         return ok;
                     });
    return ok;
}

void SessionTable::on_session_loaded(Session& session) {
    sorted_lists_.all.insert(&session);
    sorted_lists_.update_session(session);
}

void SessionTable::flush() {
    std::string value;
    for (const std::uint64_t id : dirty_session_ids_) {
        Session* session = find_including_moved_by_split(id);
        if (session == nullptr || !session->rows.dirty) {
            continue;
        }
        value.clear();
        encode(*session, value);
        context_.kv.put(key_of(Table::kSession, id), value);
        session->rows.dirty = false;
        sorted_lists_.update_session(*session);
    }
    dirty_session_ids_.clear();
}

void SessionTable::mark_changed(Session& session) {
    if (!session.rows.dirty) {
        session.rows.dirty = true;
        dirty_session_ids_.push_back(session.id);
    }
}

Session& SessionTable::create(std::string_view client_id) {
    auto session = std::make_unique<Session>();
    session->id = context_.meta.next_id++;
    session->client_id = std::string(client_id);
    client_id_heap_bytes_ += heap_bytes(session->client_id);
    sessions_by_client_id_[session->client_id] = session.get();  // [MQTT-3.1.3-2]
    Session& made = *session;
    sessions_by_id_.emplace(made.id, std::move(session));
    sorted_lists_.all.insert(&made);
    return made;
}

void SessionTable::attach(Session& session, StreamId stream, std::uint64_t nonce) {
    session.epoch = context_.meta.next_epoch++;
    session.stream = stream;
    session.nonce = nonce;
    session.connection.attached = true;
    sessions_by_epoch_[session.epoch] = &session;
    mark_changed(session);
}

void SessionTable::detach(Session& session) {
    sessions_by_epoch_.erase(session.epoch);
    session.connection.attached = false;
    mark_changed(session);
}

void SessionTable::erase(Session& session) {
    if (session.connection.attached) {
        sessions_by_epoch_.erase(session.epoch);
    }
    context_.kv.erase(key_of(Table::kSession, session.id));
    client_id_heap_bytes_ -= heap_bytes(session.client_id);
    sessions_by_client_id_.erase(session.client_id);
    sorted_lists_.erase_session(session);
    inbox_ranks_.remove_inbox(session);
    sessions_by_id_.erase(session.id);
}

Session* SessionTable::find_including_moved_by_split(std::uint64_t id) {
    const auto found = sessions_by_id_.find(id);
    return found == sessions_by_id_.end() ? nullptr : found->second.get();
}

Session* SessionTable::find_by_client_id(std::string_view client_id) {
    const auto found = sessions_by_client_id_.find(client_id);
    return found == sessions_by_client_id_.end() ? nullptr : null_if_moved_by_split(found->second);
}

Session* SessionTable::find_by_connection(std::uint64_t epoch, StreamId stream) {
    Session* session = find_by_epoch(epoch);
    return session != nullptr && session->stream == stream ? session : nullptr;
}

Session* SessionTable::find_by_epoch(std::uint64_t epoch) {
    const auto found = sessions_by_epoch_.find(epoch);
    return found == sessions_by_epoch_.end() ? nullptr : null_if_moved_by_split(found->second);
}

std::size_t SessionTable::session_memory_bytes() const {
    return sessions_by_id_.size() * sizeof(Session) + client_id_heap_bytes_;
}

std::size_t SessionTable::index_memory_bytes() const {
    const std::size_t listed = sorted_lists_.all.size() + sorted_lists_.with_backlog.size() +
                               sorted_lists_.with_dropped_messages.size();
    return sessions_by_id_.size() * kTreeEntryBytes + listed * kTreeEntryBytes / 2 +
           sessions_by_client_id_.capacity() *
               (sizeof(decltype(sessions_by_client_id_)::value_type) + 1) +
           sessions_by_epoch_.capacity() * (sizeof(decltype(sessions_by_epoch_)::value_type) + 1);
}

}  // namespace causeway::state
