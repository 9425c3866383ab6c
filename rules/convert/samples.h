// Tests for a converted rule. Messages are made up from the names and literals of its SQL, and the
// expectations are what the rule makes of them. Internal to rules/convert.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

// JSON objects for "tests": one in which the rule fires and one in which it does not, as far as
// such messages are found. Precondition: the set has one rule, which is enabled.
[[nodiscard]] std::vector<std::string> sample_tests(const std::shared_ptr<const RuleSet>& set);

// The error with which an expression of ours fails for any message; empty if it has a value, or if
// it does not compile alone.
[[nodiscard]] std::string failure_of(const std::string& expression);

}  // namespace causeway::rules
