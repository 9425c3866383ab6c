// Where in its file and in its SQL a rule failed. Pure; for people, not for the hot path.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

struct SqlExcerpt {
    std::uint32_t line = 1;    // of the SQL as it was written, from 1
    std::uint32_t column = 1;  // from 1, in characters
    std::string text;          // the part of `line` around the place
    std::string masked;        // `text` with a * for each character of a string, which may be a key
    std::uint32_t caret = 0;   // characters of `text` or `masked` before the place
};

struct FailurePlace {
    Diagnostic in_file;             // its message is the error
    std::optional<SqlExcerpt> sql;  // nothing: an action failed
};

// Precondition: an evaluation of `set` made the failure.
[[nodiscard]] FailurePlace locate(const RuleSet& set, const Failure& failure);

// The query with a * for each character of its strings, which may be keys.
[[nodiscard]] std::string masked_sql(std::string_view query);

}  // namespace causeway::rules
