// Telling whether a rule is still the same in another rule set. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

struct FoundRule {
    std::uint32_t index = 0;
    // A hash of the rule's SQL and actions as written, but not of the tables, schemas and sinks
    // that they name. Backfills store it, so a change in how it is computed pauses them.
    std::uint64_t fingerprint = 0;
};

// Nothing: `set` is null, or has no enabled rule of that id.
[[nodiscard]] std::optional<FoundRule> find_enabled(const RuleSet* set, std::string_view id);

}  // namespace causeway::rules
