// EMQX's jq(program, input) as SQL. The hub does not run jq itself, because nothing bounds the time
// that a program takes. Internal to rules/convert.
#pragma once

#include <string_view>

#include "rules/convert/notes.h"
#include "rules/convert/rewriter.h"

namespace causeway::rules {

// The array of the program's results. With `for_each`, a single result that is an array stands for
// its elements. What has no equal in SQL refuses the rule.
[[nodiscard]] Sql rewrite_jq(std::string_view program, const Sql& input, bool for_each,
                             Notes& notes);

}  // namespace causeway::rules
