// What the commands about a second campus do to the model. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/control/machine.h"

namespace causeway::control {

// Returns the slot map of `cut`, or nullopt if no splits lead there from the model's sets.
[[nodiscard]] std::optional<SlotMap> slots_of(const CampusCut& cut, const Model& model);
[[nodiscard]] Slot first_slot_of(const SlotMap& slots, GroupId set);
// Returns the set's record in the cut, or null if the cut has no such set.
[[nodiscard]] const SetInCut* find_set(const CampusCut& cut, GroupId set);

// Returns whether each campus has its own documents of this kind. All other kinds are copied.
[[nodiscard]] bool is_local_to_campus(std::string_view kind);
// Returns whether the command changes what a second campus copies, which only the first may do.
[[nodiscard]] bool changes_copied_content(const Command& command);

// Replaces the model's campus state. Any result but kOk leaves the model unchanged.
Code set_campus(const Campus& wanted, Model& model);

// Starts a new generation after an offline promotion, so that the other campus will seal itself.
void apply_forced_promotion(const CampusCut& cut, std::uint64_t era, Campus& own);

}  // namespace causeway::control
