#include "core/message/event.h"

#include "core/message/topic.h"

namespace causeway {

EventMask events_matching(std::string_view filter) {
    EventMask mask = 0;
    for (std::size_t i = 0; i < kEventNames.size(); ++i) {
        mask |= topic_matches(filter, kEventNames[i]) ? mask_of(static_cast<EventKind>(i)) : 0;
    }
    mask &= has_wildcard(filter) ? ~mask_of(EventKind::kClientRefused) : mask;
    return has_wildcard(device_key(filter)) ? mask & ~(kAlarmEvents | kShadowEvents) : mask;
}

}  // namespace causeway
