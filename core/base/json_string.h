// Strings in a JSON text that is looked through without a parser. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace causeway {

// The index after the string that opens at `quote`; json.size() if the string is not closed.
[[nodiscard]] constexpr std::size_t behind_string(std::string_view json, std::size_t quote) {
    for (std::size_t at = quote + 1; at < json.size(); ++at) {
        if (json[at] == '"') {
            return at + 1;
        }
        at += json[at] == '\\' ? 1 : 0;
    }
    return json.size();
}

}  // namespace causeway
