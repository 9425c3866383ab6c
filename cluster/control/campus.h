// What the commands about a second campus do to the model. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/control/machine.h"

namespace causeway::control {

// The slots of the sets of `cut`. Nothing: no splits lead there from the model's sets.
[[nodiscard]] std::optional<SlotMap> slots_of(const CampusCut& cut, const Model& model);
[[nodiscard]] Slot first_slot_of(const SlotMap& slots, GroupId set);
// Null: the cut has no such set.
[[nodiscard]] const SetInCut* find_set(const CampusCut& cut, GroupId set);

// Whether each campus has its own documents of this kind. All other kinds are copied.
[[nodiscard]] bool stays_in_campus(std::string_view kind);
// Whether the command changes what a second campus copies. Only the serving campus takes those.
[[nodiscard]] bool changes_what_is_copied(const Command& command);

// Anything but kOk leaves the model as it is.
Code set_campus(const Campus& wanted, Model& model);

// Effect: a campus whose sets were promoted offline serves in a new generation, so that the other
// one seals itself when they meet.
void serve_by_force(const CampusCut& cut, std::uint64_t era, Campus& own);

}  // namespace causeway::control
