#include "rules/engine/memory/zoned_window.h"

#include <algorithm>

#include "rules/engine/memory/durations.h"

namespace causeway::rules {

void follow_zone(const Zone& zone, SetMs at, keyed::Window& window) {
    constexpr SetMs kClocksChangeByMs = 3'600'000;
    // Whole hops that make every offset positive, and move no bound.
    const SetMs lift = (kDayMs / window.hop + 1) * window.hop;
    const auto offset_at = [&](SetMs time) {
        const std::int64_t seconds = zone.offset_at(static_cast<std::int64_t>(time / 1000)).seconds;
        return lift + static_cast<SetMs>(seconds * 1000);
    };
    if (kClocksChangeByMs % window.hop == 0) {  // Such windows keep their length.
        window.offset = offset_at(at) % window.hop;
        return;
    }
    const SetMs reach = window.size + 2 * window.hop + window.allowed_lateness + kDayMs;
    SetMs time = at - std::min(at, reach);
    window.shifts = {{0, offset_at(time)}};
    while (const auto next = zone.next_change(static_cast<std::int64_t>(time / 1000))) {
        time = static_cast<SetMs>(*next) * 1000;
        if (time > at + reach || window.shifts.size() == keyed::kZoneShiftsMax) {
            break;
        }
        window.shifts.push_back({time, offset_at(time)});
    }
}

}  // namespace causeway::rules
