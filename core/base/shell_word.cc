#include "core/base/shell_word.h"

#include <algorithm>

#include "core/base/digits.h"
#include "core/base/one_line.h"

namespace causeway {
namespace {

bool needs_no_quotes(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("_./:-").find(c) != std::string_view::npos;
}

}  // namespace

std::string shell_word(std::string_view text) {
    if (!text.empty() && std::ranges::all_of(text, needs_no_quotes)) {
        return std::string(text);
    }
    const bool may_be_shown = one_line(text) == text && text.find('`') == std::string_view::npos;
    std::string word = may_be_shown ? "'" : "$'";
    for (const char c : text) {
        if (may_be_shown && c == '\'') {
            word += R"('\'')";
        } else if (may_be_shown || needs_no_quotes(c)) {
            word += c;
        } else {
            append_hex({&c, 1}, word.append("\\x"));
        }
    }
    return word + "'";
}

std::string last_shell_argument(std::string_view text) {
    return (text.starts_with('-') ? "-- " : "") + shell_word(text);
}

}  // namespace causeway
