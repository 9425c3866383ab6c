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
                         Former former;
                         ok = decode(value, former);
                         remember(ByteReader(key.substr(1)).key_u64(), former);
                         return ok;
                     });
    return ok;
}

void FormerOwners::remember(std::uint64_t session, const Former& former) {
    by_session_.emplace(session, former);
    by_owner_.emplace(std::pair(former.epoch, former.stream), session);
    context_.timers.insert(Timer{former.until, Timer::Kind::kFormerOwner, session});
}

void FormerOwners::await(std::uint64_t session, std::uint64_t epoch, StreamId stream) {
    const Former former{epoch, stream, context_.now() + kCloseWaitMs};
    std::string value;
    encode(former, value);
    context_.kv.put(key_of(Table::kFormerOwner, session), value);
    remember(session, former);
}

void FormerOwners::forget(std::uint64_t session) {
    const auto found = by_session_.find(session);
    if (found == by_session_.end()) {
        return;
    }
    const Former& former = found->second;
    context_.timers.erase(Timer{former.until, Timer::Kind::kFormerOwner, session});
    by_owner_.erase(std::pair(former.epoch, former.stream));
    by_session_.erase(found);
    context_.kv.erase(key_of(Table::kFormerOwner, session));
}

StreamId FormerOwners::stream_of(std::uint64_t session) const {
    const auto found = by_session_.find(session);
    return found == by_session_.end() ? 0 : found->second.stream;
}

std::uint64_t FormerOwners::session_of(std::uint64_t epoch, StreamId stream) const {
    const auto found = by_owner_.find(std::pair(epoch, stream));
    return found == by_owner_.end() ? 0 : found->second;
}

}  // namespace causeway::state
