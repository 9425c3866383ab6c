// Ends a split that the sets of a cluster's last node have each seen a different part of. The peer
// items that would have ended it may be lost, so none is waited for. For reconcile.h. Pure.
#pragma once

#include <map>

#include "core/state/machine.h"

namespace causeway::state {

// Whether the set has this layout, or lacks only the last split of it and has finished all earlier
// ones. Precondition: the layout came of a split.
[[nodiscard]] bool can_reach(const Machine& set, const SlotMap& layout);

// `sets` are those of the layout that are not lost, and each can_reach() it.
//
// Effect: unless all have settled with that layout, each takes one step in the place of its next
// entry and is committed. Afterwards all have the layout, no item is for both halves, and the
// halves have only their ghosts left to erase. Returns for each sender and receiver how many items
// were found to be lost.
using LostItems = std::map<std::pair<GroupId, GroupId>, std::uint64_t>;
LostItems end_broken_split(const std::map<GroupId, Machine*>& sets, const SlotMap& layout);

}  // namespace causeway::state
