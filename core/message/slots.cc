#include "core/message/slots.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/message/topic.h"

namespace causeway {

Slot slot_of(std::string_view topic_or_client) {
    return Slot(static_cast<std::uint16_t>(hash64(device_key(topic_or_client)) % kSlots));
}

SlotMap SlotMap::even(GroupId first, std::uint32_t sets) {
    CW_CHECK(sets > 0 && sets <= kSlots);
    SlotMap map;
    for (std::uint32_t slot = 0; slot < kSlots; ++slot) {
        const std::uint32_t set = slot * sets / kSlots;
        map.assign(Slot(static_cast<std::uint16_t>(slot)), GroupId(first.value() + set));
    }
    return map;
}

void SlotMap::divide(GroupId parent, GroupId child) {
    std::uint32_t left = count(parent) / 2;
    for (auto owner = owners_.rbegin(); left != 0; ++owner) {
        if (*owner == parent) {
            *owner = child;
            --left;
        }
    }
}

std::uint32_t SlotMap::count(GroupId set) const {
    return static_cast<std::uint32_t>(std::count(owners_.begin(), owners_.end(), set));
}

std::vector<GroupId> SlotMap::sets() const {
    std::vector<GroupId> all;
    std::unique_copy(owners_.begin(), owners_.end(), std::back_inserter(all));
    std::sort(all.begin(), all.end());
    all.erase(std::unique(all.begin(), all.end()), all.end());
    return all;
}

}  // namespace causeway
