#include "core/state/table/device_history.h"

#include <algorithm>
#include <array>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using EventRing = DeviceEvent::Ring;

constexpr std::array kEventRings = {EventRing::kConnections, EventRing::kDenials,
                                    EventRing::kUnproven};
// The row of last seen hands its events on when it has too many. It keeps the last connect and
// disconnect, with which the next ones may be counted.
constexpr std::size_t kRecentEventsMax = 8;
constexpr std::ptrdiff_t kRecentEventsKept = 2;

bool add_events_of_ring(EventRing ring, DeviceEvents& events, DeviceEvents& held) {
    bool has_added = false;
    for (auto event = events.begin(); event != events.end();) {
        if (event->ring() == ring && !add_event(held, *event)) {
            event = events.erase(event);
        } else {
            has_added = has_added || event->ring() == ring;
            ++event;
        }
    }
    return has_added;
}

}  // namespace

std::string DeviceHistory::key_of_ring(EventRing ring) const {
    return key_of(Table::kHistory).append(1, static_cast<char>(ring)).append(device_);
}

bool DeviceHistory::is_too_old(const DeviceEvent& event) const {
    return event.last_ms + context_.downtime_since(event.last_ms) + kDeviceHistoryMs <
           context_.now();
}

void DeviceHistory::add_to_row(EventRing ring, DeviceEvents& events) const {
    if (std::ranges::count(events, ring, &DeviceEvent::ring) == 0) {
        return;
    }
    const std::string key = key_of_ring(ring);
    std::string bytes;
    DeviceEvents held;
    if (context_.kv.get(key, bytes)) {
        decode_events(bytes, held);
    }
    add_events_of_ring(ring, events, held);
    std::erase_if(held, [this](const DeviceEvent& event) { return is_too_old(event); });
    trim_ring(held, ring, ring == EventRing::kConnections ? kConnectionEventsMax : kOtherEventsMax);
    context_.kv.put(key, encode_events(held));
}

bool DeviceHistory::add(DeviceEvents& events, DeviceLastSeenRow& seen) const {
    add_to_row(EventRing::kDenials, events);
    add_to_row(EventRing::kUnproven, events);
    DeviceEvents recent;
    recent.reserve(kRecentEventsMax + events.size());
    decode_events(seen.recent_events, recent);
    if (!add_events_of_ring(EventRing::kConnections, events, recent)) {
        return false;
    }
    if (recent.size() > kRecentEventsMax) {
        DeviceEvents older(recent.begin(), recent.end() - kRecentEventsKept);
        recent.erase(recent.begin(), recent.end() - kRecentEventsKept);
        add_to_row(EventRing::kConnections, older);
    }
    seen.recent_events = encode_events(recent);
    return true;
}

void DeviceHistory::add_lost_connection(std::string_view client_id, std::uint64_t epoch,
                                        SetMs at) const {
    constexpr std::size_t kClientIdBytesMax = 128;  // A gateway reports no longer one whole.
    const std::string key = key_of(Table::kLastSeen, device_);
    DeviceEvents events{{.kind = DeviceEvent::Kind::kDisconnected,
                         .cause = kNodeLostCause,
                         .client_id = client_id,
                         .last_ms = at,
                         .first_epoch = epoch,
                         .epoch = epoch}};
    DeviceLastSeenRow seen;
    if (client_id.size() <= kClientIdBytesMax && !context_.has_moved(device_) &&
        get_row(context_.kv, key, seen) && add(events, seen)) {
        put_row(context_.kv, key, seen);
    }
}

void DeviceHistory::erase() const {
    std::string bytes;
    for (const EventRing ring : kEventRings) {
        if (const std::string key = key_of_ring(ring); context_.kv.get(key, bytes)) {
            context_.kv.erase(key);
        }
    }
}

std::string DeviceHistory::read() const {
    std::array<std::string, kEventRings.size()> rows;
    DeviceEvents events;
    for (std::size_t i = 0; i < rows.size(); ++i) {
        if (context_.kv.get(key_of_ring(kEventRings.at(i)), rows.at(i))) {
            decode_events(rows.at(i), events);
        }
    }
    DeviceLastSeenRow seen;
    get_row(context_.kv, key_of(Table::kLastSeen, device_), seen);
    DeviceEvents recent;
    decode_events(seen.recent_events, recent);
    add_events_of_ring(EventRing::kConnections, recent, events);
    std::erase_if(events, [this](const DeviceEvent& event) { return is_too_old(event); });
    trim_ring(events, EventRing::kConnections, kConnectionEventsMax);
    for (DeviceEvent& event : events) {
        event.last_ms = context_.calendar().date(event.last_ms);
    }
    return encode_events(events);
}

}  // namespace causeway::state
