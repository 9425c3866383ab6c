#include "core/state/session/evictions.h"

#include <algorithm>
#include <limits>

#include "core/state/session/request_copies.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// One message evicts at most this many, so that a lowered limit causes no unbounded work.
constexpr std::size_t kEvictedMax = 256;

}  // namespace

bool Evictions::evict_to_fit(Session& session, std::uint64_t bytes, bool for_event,
                             std::string& device_to_wake) {
    const Inbox& inbox = *session.inbox;
    const InboxStore::Size capacity = store_.capacity(session, context_.below_level_22());
    // Items in flight are never evicted, so nothing is dropped for a message too large beside them.
    if (inbox.in_flight.size() >= capacity.messages ||
        inbox.in_flight_bytes + bytes > capacity.bytes) {
        return false;
    }
    const auto beyond = [](std::uint64_t held, std::uint64_t most) {
        return held - std::min(held, most);
    };
    const InboxStore::Size excess{beyond(std::uint64_t{inbox.messages} + 1, capacity.messages),
                                  beyond(inbox.bytes + bytes, capacity.bytes)};
    if (excess.messages == 0 && excess.bytes == 0) {
        return true;
    }
    const Oldest oldest = find_oldest(session, excess, device_to_wake);
    const bool fitting = oldest.rows.size() >= excess.messages && oldest.bytes >= excess.bytes;
    if (!fitting && oldest.rows.size() < evicted_max()) {
        return false;  // nothing more that can be read
    }
    evict(session, oldest, for_event);
    return fitting || oldest.bytes >= bytes;  // above a lowered limit it may only become less
}

std::size_t Evictions::drop_oldest(Session& session, std::uint64_t bytes, bool for_event,
                                   std::string& device_to_wake) {
    const Oldest oldest = find_oldest(session, {1, bytes}, device_to_wake);
    evict(session, oldest, for_event);
    return oldest.rows.size();
}

std::size_t Evictions::evicted_max() const {
    return context_.below_level_3() ? std::numeric_limits<std::size_t>::max() : kEvictedMax;
}

Evictions::Oldest Evictions::find_oldest(const Session& session, InboxStore::Size excess,
                                         std::string& device_to_wake) const {
    Oldest oldest;
    store_.scan_oldest(session, [&](std::uint64_t n, std::string_view record) {
        Item item;
        if (decode(record, item) && !item.received) {
            oldest.rows.push_back(
                {n, item.body_id, held_bytes(item, record), steps::is_traced(item), item.qos == 0});
            oldest.bytes += oldest.rows.back().bytes;
            if (device_to_wake.empty() && item.body_id == 0 && may_be_request(item.message)) {
                device_to_wake =
                    requested_own_device(context_, users_, session, item.message.topic);
            }
        }
        return (oldest.rows.size() < excess.messages || oldest.bytes < excess.bytes) &&
               oldest.rows.size() < evicted_max();
    });
    return oldest;
}

void Evictions::evict(Session& session, const Oldest& oldest, bool for_event) {
    for (const Oldest::Row& item : oldest.rows) {
        // An eviction for an event emits no event, or one could empty the inbox message by message.
        if (!for_event) {
            events_.emit_message_event(EventKind::kMessageDropped, session, item.n, kInboxFull);
        }
        if (item.traced) {
            steps::removed(context_, items_, session, item.n,
                           "its inbox is full, and this was the oldest");
        }
        store_.erase(session, item.n, item.body_id, item.bytes, item.at_qos0);
        session.inbox->cursor = item.n;
    }
    notices_.count_dropped(session, static_cast<std::uint32_t>(oldest.rows.size()));
}

}  // namespace causeway::state
