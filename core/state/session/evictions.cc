#include "core/state/session/evictions.h"

#include <cstddef>
#include <limits>
#include <vector>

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
    Inbox& inbox = *session.inbox;
    const InboxStore::Room capacity = store_.capacity(session);
    // What is in flight stays. Nothing makes way for a message that has no room beside it.
    if (inbox.in_flight.size() >= capacity.messages ||
        inbox.in_flight_bytes + bytes > capacity.bytes) {
        return false;
    }
    struct Oldest {
        std::uint64_t n;
        std::uint64_t body_id;
        std::uint64_t bytes;
        bool traced;
        bool at_qos0;
    };
    const std::size_t evicted_max =
        context_.since(1) ? kEvictedMax : std::numeric_limits<std::size_t>::max();
    std::vector<Oldest> oldest;
    std::uint64_t freed = 0;
    const auto fits = [&] {
        return inbox.messages + 1 <= capacity.messages + oldest.size() &&
               inbox.bytes + bytes <= capacity.bytes + freed;
    };
    if (fits()) {
        return true;
    }
    store_.scan_oldest(session, [&](std::uint64_t n, std::string_view record) {
        Item item;
        if (decode(record, item) && !item.received) {
            oldest.push_back(Oldest{n, item.body_id, held_bytes(item, record),
                                    steps::is_traced(item), item.qos == 0});
            freed += oldest.back().bytes;
            if (woken_for.empty() && item.body_id == 0 && may_be_request(item.message)) {
                woken_for = own_device(context_, users_, session, item.message.topic);
            }
        }
        return !fits() && oldest.size() < evicted_max;
    });
    const bool fitting = fits();
    if (!fitting && oldest.size() < evicted_max) {
        return false;  // nothing more that can be read
    }
    for (const Oldest& item : oldest) {
        // Else one event could be the end of a whole inbox, message by message.
        if (!for_event) {
            events_.copy(EventKind::kMessageDropped, session, item.n, kInboxFull);
        }
        if (item.traced) {
            steps::removed(context_, items_, session, item.n,
                           "its inbox is full, and this was the oldest");
        }
        store_.erase(session, item.n, item.body_id, item.bytes, item.at_qos0);
        inbox.cursor = item.n;
    }
    notices_.count(session, static_cast<std::uint32_t>(oldest.size()));
    return fitting || freed >= bytes;  // above a lowered limit it may only become less
}

}  // namespace causeway::state
