// Limits the Sparkplug birth messages that each owner keeps (INV-fair-share). KeyedState stores
// them as the keys of keyed::kSparkplugBirthsRuleId. A birth counts for the device that sent it
// last. The device's name is in a separate row, which takes nothing from the budget. Apply thread
// only.
#pragma once

#include <optional>
#include <string_view>

#include "core/keyed/key.h"
#include "core/state/table/context.h"

namespace causeway::state {

// Returns whether the observation stores a Sparkplug birth, and does not just ask for one.
[[nodiscard]] inline bool is_sparkplug_birth(const keyed::Observation& observation) {
    return observation.name.rule == keyed::kSparkplugBirthsRuleId && !observation.inputs.empty() &&
           observation.inputs[0].condition;
}

// Returns what keyed::apply_observation() does, within the share and the quota of the birth's
// device. Overwrites the limits in `birth`. Precondition: level 21 is in force.
[[nodiscard]] keyed::KeyChange store_sparkplug_birth_within_quota(const Context& context,
                                                                  std::string_view row,
                                                                  keyed::Observation& birth,
                                                                  keyed::RuleStateTotals& totals);

// Charges a birth that was replaced or resized to `owner_and_member`, or else to whoever had it
// before. `row_key` is its key in Table::kKeptKey, and 0 bytes stand for no row.
void update_sparkplug_birth_usage(Context& context, std::string_view row_key, UsageChange bytes,
                                  std::optional<std::string_view> owner_and_member);

}  // namespace causeway::state
