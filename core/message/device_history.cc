#include "core/message/device_history.h"

#include <algorithm>
#include <utility>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"

namespace causeway {
namespace {

// An event that may be sent again must stay as it was sent, so it takes no unsent one.
bool is_repeat_of(const DeviceEvent& event, const DeviceEvent& held) {
    return event.kind == held.kind && event.is_proven == held.is_proven &&
           event.cause == held.cause && event.client_id == held.client_id &&
           event.address == held.address && event.details == held.details &&
           (event.report == 0) == (held.report == 0) &&
           event.last_ms <= held.last_ms + event.span_ms + DeviceEvent::kFoldMs;
}

}  // namespace

bool add_event(DeviceEvents& events, const DeviceEvent& event) {
    const auto held = std::find_if(events.rbegin(), events.rend(),
                                   [&](const auto& one) { return is_repeat_of(event, one); });
    if (held == events.rend()) {
        events.push_back(event);
        return true;
    }
    // The numbers of two loops are almost never this close.
    if (event.report != 0 && held->report - event.report <= UINT32_MAX) {
        return false;
    }
    const std::uint64_t last_ms = std::max(held->last_ms, event.last_ms);
    held->span_ms =
        std::max(last_ms - held->last_ms + held->span_ms, last_ms - event.last_ms + event.span_ms);
    held->last_ms = last_ms;
    held->report = event.report;
    held->count += event.count;
    held->first_epoch = std::min(held->first_epoch, event.first_epoch);
    held->epoch = std::max(held->epoch, event.epoch);
    std::rotate(held.base() - 1, held.base(), events.end());
    return true;
}

void trim_ring(DeviceEvents& events, DeviceEvent::Ring ring, std::size_t count_max) {
    const auto dispensability = [&](const DeviceEvent& event) -> std::ptrdiff_t {
        if (event.ring() != ring || ring == DeviceEvent::Ring::kConnections) {
            return event.ring() == ring ? 1 : 0;
        }
        return std::ranges::count_if(events, [&](const DeviceEvent& one) {
            return one.ring() == ring && one.cause == event.cause;
        });
    };
    // The loops report independently, so the order of `events` is not that of their times.
    const auto dispensability_and_age = [&](const DeviceEvent& event) {
        return std::pair(dispensability(event), UINT64_MAX - event.last_ms);
    };
    auto count = static_cast<std::size_t>(std::ranges::count(events, ring, &DeviceEvent::ring));
    for (; count > count_max; --count) {
        events.erase(std::ranges::max_element(events, {}, dispensability_and_age));
    }
}

std::string encode_events(std::span<const DeviceEvent> events) {
    std::string bytes;
    for (const DeviceEvent& event : events) {
        flat::write(event, bytes);
    }
    return bytes;
}

void decode_events(std::string_view bytes, DeviceEvents& out) {
    ByteReader in(bytes);
    for (DeviceEvent event; !in.at_end() && flat::read<flat::Refuse::kOverflow>(in, event);) {
        out.push_back(event);
    }
}

}  // namespace causeway
