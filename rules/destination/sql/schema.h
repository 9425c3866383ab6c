// The statement that `causeway sink schema` prints. Pure. Source: docs/rules/sinks.md.
#pragma once

#include <string>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

// CREATE TABLE, with a column for each field that the rules of `set` send to the sink.
// Precondition: `sink` is a sink of `set`, and of type postgres or mysql.
[[nodiscard]] std::string create_table_statement(const RuleSet& set, const SinkConfig& sink);

}  // namespace causeway::rules
