// Finishes a split during a recovery, when the surviving node's sets have each seen a different
// part of it. It waits for no peer item, as those may be lost. reconcile.h uses it. Pure.
#pragma once

#include <map>

#include "core/state/machine.h"

namespace causeway::state {

// Returns whether the set has this layout, or lacks only the last split of it and has finished all
// earlier ones. Precondition: the layout came of a split.
[[nodiscard]] bool can_finish_split_to_layout(const Machine& set, const SlotMap& layout);

// Finishes the split in `sets`, the layout's surviving sets, which all pass
// can_finish_split_to_layout().
//
// Unless all have settled with that layout, each commits one step in place of its next entry. Then
// all have the layout, no item is for both halves, and only orphaned rows are left to erase.
// Returns for each sender and receiver how many items were found to be lost.
using LostPeerItemCounts = std::map<std::pair<GroupId, GroupId>, std::uint64_t>;
LostPeerItemCounts finish_interrupted_split(const std::map<GroupId, Machine*>& sets,
                                            const SlotMap& layout);

}  // namespace causeway::state
