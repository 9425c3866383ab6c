#include "core/state/session/evictions.h"

#include <algorithm>
#include <limits>

#include "core/state/session/request_copies.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// Messages that make way for one: a lowered limit leaves thousands, and one command does no
// unbounded work.
constexpr std::size_t kEvictedMax = 256;

}  // namespace

bool Evictions::make_room(Session& session, std::uint64_t bytes, bool for_event,
                          std::string& woken_for) {
    const Inbox& inbox = *session.inbox;
    const InboxStore::Room capacity = store_.capacity(session, !context_.since(kLevelOfOnePool));
    // What is in flight stays. Nothing makes way for a message that has no room beside it.
    if (inbox.in_flight.size() >= capacity.messages ||
        inbox.in_flight_bytes + bytes > capacity.bytes) {
        return false;
    }
    const auto beyond = [](std::uint64_t held, std::uint64_t most) {
        return held - std::min(held, most);
    };
    const InboxStore::Room excess{beyond(std::uint64_t{inbox.messages} + 1, capacity.messages),
                                  beyond(inbox.bytes + bytes, capacity.bytes)};
    if (excess.messages == 0 && excess.bytes == 0) {
        return true;
    }
    const Oldest oldest = find_oldest(session, excess, woken_for);
    const bool fitting = oldest.rows.size() >= excess.messages && oldest.bytes >= excess.bytes;
    if (!fitting && oldest.rows.size() < evicted_max()) {
        return false;  // nothing more that can be read
    }
    evict(session, oldest, for_event);
    return fitting || oldest.bytes >= bytes;  // above a lowered limit it may only become less
}

std::size_t Evictions::drop_oldest(Session& session, std::uint64_t bytes, bool for_event,
                                   std::string& woken_for) {
    const Oldest oldest = find_oldest(session, {1, bytes}, woken_for);
    evict(session, oldest, for_event);
    return oldest.rows.size();
}

std::size_t Evictions::evicted_max() const {
    return context_.since(1) ? kEvictedMax : std::numeric_limits<std::size_t>::max();
}

Evictions::Oldest Evictions::find_oldest(const Session& session, InboxStore::Room excess,
                                         std::string& woken_for) const {
    Oldest oldest;
    store_.scan_oldest(session, [&](std::uint64_t n, std::string_view record) {
        Item item;
        if (decode(record, item) && !item.received) {
            oldest.rows.push_back(
                {n, item.body_id, held_bytes(item, record), steps::is_traced(item), item.qos == 0});
            oldest.bytes += oldest.rows.back().bytes;
            if (woken_for.empty() && item.body_id == 0 && may_be_request(item.message)) {
                woken_for = own_device(context_, users_, session, item.message.topic);
            }
        }
        return (oldest.rows.size() < excess.messages || oldest.bytes < excess.bytes) &&
               oldest.rows.size() < evicted_max();
    });
    return oldest;
}

void Evictions::evict(Session& session, const Oldest& oldest, bool for_event) {
    for (const Oldest::Row& item : oldest.rows) {
        // Else one event could be the end of a whole inbox, message by message.
        if (!for_event) {
            events_.copy(EventKind::kMessageDropped, session, item.n, kInboxFull);
        }
        if (item.traced) {
            steps::removed(context_, items_, session, item.n,
                           "its inbox is full, and this was the oldest");
        }
        store_.erase(session, item.n, item.body_id, item.bytes, item.at_qos0);
        session.inbox->cursor = item.n;
    }
    notices_.count(session, static_cast<std::uint32_t>(oldest.rows.size()));
}

}  // namespace causeway::state
