#include "core/state/session/former_owners.h"

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A session waits this long for its former owner's CLOSE. A live gateway loop answers at once.
constexpr SetMs kCloseWaitMs = 1000;

}  // namespace

bool FormerOwners::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kFormerOwner);
    context_.kv.scan(prefix, after_prefix(prefix),
                     [&](std::string_view key, std::string_view value) {
                         FormerOwnerRow former;
                         ok = decode(value, former);
                         add_to_indexes(ByteReader(key.substr(1)).key_u64(), former);
                         return ok;
                     });
    return ok;
}

void FormerOwners::add_to_indexes(std::uint64_t session_id, const FormerOwnerRow& former) {
    former_owner_by_session_id_.emplace(session_id, former);
    session_id_by_former_owner_.emplace(std::pair(former.epoch, former.command_channel),
                                        session_id);
    context_.timers.insert(Timer{former.wait_ends_at, Timer::Kind::kFormerOwner, session_id});
}

void FormerOwners::await_close(std::uint64_t session_id, std::uint64_t epoch, StreamId stream) {
    const FormerOwnerRow former{epoch, stream, context_.now() + kCloseWaitMs};
    std::string value;
    encode(former, value);
    context_.kv.put(key_of(Table::kFormerOwner, session_id), value);
    add_to_indexes(session_id, former);
}

void FormerOwners::stop_awaiting_close(std::uint64_t session_id) {
    const auto found = former_owner_by_session_id_.find(session_id);
    if (found == former_owner_by_session_id_.end()) {
        return;
    }
    const FormerOwnerRow& former = found->second;
    context_.timers.erase(Timer{former.wait_ends_at, Timer::Kind::kFormerOwner, session_id});
    session_id_by_former_owner_.erase(std::pair(former.epoch, former.command_channel));
    former_owner_by_session_id_.erase(found);
    context_.kv.erase(key_of(Table::kFormerOwner, session_id));
}

StreamId FormerOwners::channel_of_awaited_former_owner(std::uint64_t session_id) const {
    const auto found = former_owner_by_session_id_.find(session_id);
    return found == former_owner_by_session_id_.end() ? 0 : found->second.command_channel;
}

std::uint64_t FormerOwners::session_awaiting_close_of(std::uint64_t epoch, StreamId stream) const {
    const auto found = session_id_by_former_owner_.find(std::pair(epoch, stream));
    return found == session_id_by_former_owner_.end() ? 0 : found->second;
}

}  // namespace causeway::state
