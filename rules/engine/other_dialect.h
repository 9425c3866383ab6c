// Calls that are good SQL here and mean something else in AWS IoT, where many rules come from. They
// get a warning, and are not refused. Internal to rules/engine; pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "rules/sql/ast.h"

namespace causeway::rules {

struct OtherMeaning {
    std::uint32_t offset = 0;  // byte in the query
    std::string message;       // also says how to write what is meant, without a warning
};

[[nodiscard]] std::vector<OtherMeaning> other_meanings(const sql::Query& query);

// What to do in place of a function that only other products have; empty: it is none of those.
// Precondition: `function` is in lower case.
[[nodiscard]] std::string_view instead_of(std::string_view function);

}  // namespace causeway::rules
