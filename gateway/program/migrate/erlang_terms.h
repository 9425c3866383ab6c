// Erlang's terms, as far as EMQX's files hold them: as text in acl.conf, and as bytes in the tables
// of an export. Internal to the module. Source: «External Term Format» of Erlang/OTP.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::migrate {

struct Term {
    enum class Kind : std::uint8_t {
        kWord,    // an atom or a number
        kString,  // or a binary
        kTuple,
        kList,
    };
    Kind kind = Kind::kWord;
    std::string text{};
    std::vector<Term> items{};
    std::size_t line = 0;

    [[nodiscard]] bool is_tuple(std::size_t size) const {
        return kind == Kind::kTuple && items.size() == size;
    }
};

// The terms of a text, each of which ends with a full stop. Errors: the line, and what is expected.
[[nodiscard]] Result<std::vector<Term>> read_term_text(std::string_view text);

// Whether the bytes begin like Mnesia's backup of a table.
[[nodiscard]] bool is_table(std::string_view bytes);
// The table's rows, each a tuple that begins with its name. Errors: it is damaged or cut short.
[[nodiscard]] Result<std::vector<Term>> read_table(std::string_view bytes);

}  // namespace causeway::migrate
