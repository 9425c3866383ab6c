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
                             client_id_bytes_ += heap_bytes(session->client_id);
                             by_client_[session->client_id] = session.get();
                             if (session->connection.attached) {
                                 by_epoch_[session->epoch] = session.get();
                             }
                             by_id_.emplace(session->id, std::move(session));
                         }
                         return ok;
                     });
    return ok;
}

void SessionTable::loaded(Session& session) {
    lists_.all.insert(&session);
    lists_.update(session);
}

void SessionTable::flush() {
    std::string value;
    for (const std::uint64_t id : dirty_) {
        Session* session = stored(id);
        if (session == nullptr || !session->rows.dirty) {
            continue;
        }
        value.clear();
        encode(*session, value);
        context_.kv.put(key_of(Table::kSession, id), value);
        session->rows.dirty = false;
        lists_.update(*session);
    }
    dirty_.clear();
}

void SessionTable::mark(Session& session) {
    if (!session.rows.dirty) {
        session.rows.dirty = true;
        dirty_.push_back(session.id);
    }
}

Session& SessionTable::create(std::string_view client_id) {
    auto session = std::make_unique<Session>();
    session->id = context_.meta.next_id++;
    session->client_id = std::string(client_id);
    client_id_bytes_ += heap_bytes(session->client_id);
    by_client_[session->client_id] = session.get();  // [MQTT-3.1.3-2]
    Session& made = *session;
    by_id_.emplace(made.id, std::move(session));
    lists_.all.insert(&made);
    return made;
}

void SessionTable::attach(Session& session, StreamId stream, std::uint64_t nonce) {
    session.epoch = context_.meta.next_epoch++;
    session.stream = stream;
    session.nonce = nonce;
    session.connection.attached = true;
    by_epoch_[session.epoch] = &session;
    mark(session);
}

void SessionTable::detach(Session& session) {
    by_epoch_.erase(session.epoch);
    session.connection.attached = false;
    mark(session);
}

void SessionTable::erase(Session& session) {
    if (session.connection.attached) {
        by_epoch_.erase(session.epoch);
    }
    context_.kv.erase(key_of(Table::kSession, session.id));
    client_id_bytes_ -= heap_bytes(session.client_id);
    by_client_.erase(session.client_id);
    lists_.erase(session);
    ranks_.remove(session);
    by_id_.erase(session.id);
}

Session* SessionTable::stored(std::uint64_t id) {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second.get();
}

Session* SessionTable::of_client(std::string_view client_id) {
    const auto found = by_client_.find(client_id);
    return found == by_client_.end() ? nullptr : unless_orphaned(found->second);
}

Session* SessionTable::owner(std::uint64_t epoch, StreamId stream) {
    const auto found = by_epoch_.find(epoch);
    return found != by_epoch_.end() && found->second->stream == stream
               ? unless_orphaned(found->second)
               : nullptr;
}

Session* SessionTable::of_epoch(std::uint64_t epoch) {
    const auto found = by_epoch_.find(epoch);
    return found == by_epoch_.end() ? nullptr : unless_orphaned(found->second);
}

std::size_t SessionTable::sessions_bytes() const {
    return by_id_.size() * sizeof(Session) + client_id_bytes_;
}

std::size_t SessionTable::indexes_bytes() const {
    const std::size_t listed = lists_.all.size() + lists_.backlog.size() + lists_.dropped.size();
    return by_id_.size() * kTreeEntryBytes + listed * kTreeEntryBytes / 2 +
           by_client_.capacity() * (sizeof(decltype(by_client_)::value_type) + 1) +
           by_epoch_.capacity() * (sizeof(decltype(by_epoch_)::value_type) + 1);
}

}  // namespace causeway::state
