// The functions of other products whose meaning is known, each with our form of it. A call that no
// row describes is reported. A test holds every row to a case in test/rules/convert/cases.txt.
// Internal to rules/convert. Sources: the products' manuals, and emqx_rule_funcs.erl.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "rules/convert/convert.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {

struct KnownCall {
    std::string_view names;  // in lower case, with blanks between them
    // A letter for each argument: n a number, i an integer, t a text or whatever else must be
    // there, o an object, k a format or another constant, a anything, also what is missing. A
    // capital may be left out, and + stands for any more like the last.
    std::string_view arguments;
    std::string_view form{};             // with $1, $2 …; empty: as it is written
    StaticType type = StaticType::kAny;  // of `form`
    std::string_view caution{};          // the values for which our form differs

    [[nodiscard]] bool takes(std::string_view function, std::size_t count) const;
    // The argument's letter in lower case. Precondition: the call takes that many arguments.
    [[nodiscard]] char argument(std::size_t index) const;
};

[[nodiscard]] std::span<const KnownCall> known_calls(Dialect dialect);

}  // namespace causeway::rules
