// Sparkplug's births as a budget that owners share (INV-fair-share). KeyedState keeps them as the
// keys of keyed::kBirthsId. A birth counts for the device that has sent it last. Its name is in a
// row of its own, so it takes nothing from the budget. Apply thread only.
#pragma once

#include <optional>
#include <string_view>

#include "core/keyed/key.h"
#include "core/state/table/context.h"

namespace causeway::state {

// False also for a question about a birth.
[[nodiscard]] inline bool is_birth(const keyed::Observation& observation) {
    return observation.name.rule == keyed::kBirthsId && !observation.inputs.empty() &&
           observation.inputs[0].flag;
}

// Like keyed::observe(), but by the share and the quota of the birth's holder. Effect: overwrites
// the limits in `birth`. Precondition: kLevelOfOwners is in force.
[[nodiscard]] keyed::Change observe_birth(const Context& context, std::string_view row,
                                          keyed::Observation& birth, keyed::Totals& totals);

// Call when the row of Table::kKeptKey with this key is replaced or changes its size. 0 bytes stand
// for no row. Effect: it counts for `holder`, or without one for whom it did, if for anybody.
void enter_birth(Context& context, std::string_view row_key, Change bytes,
                 std::optional<std::string_view> holder);

}  // namespace causeway::state
