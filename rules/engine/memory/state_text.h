// The state of one key for people, as the API shows it (docs/rules/watching-rules.md). Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

// A JSON object. `row` is an encoded keyed::KeyState. The functions are named as in rule number
// `rule` of `set`, which has memory. Without `strings`, those of the SQL are masked.
[[nodiscard]] std::string key_json(const RuleSet& set, std::size_t rule, std::string_view key,
                                   std::string_view row, bool strings);

// A JSON object with what the recall of a window holds, for which no rule is needed.
[[nodiscard]] std::string window_json(const keyed::DeferredRun& recall);

}  // namespace causeway::rules
