// Texts and whole numbers joined into one string. Debian's abseil has a string_view of its own, so
// its StrCat takes none of ours. Pure.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <string>
#include <string_view>

namespace causeway {

inline void append_piece(std::string& out, std::string_view text) { out.append(text); }
void append_piece(std::string& out, std::integral auto number) {
    static_assert(!std::same_as<decltype(number), char>, "it would be written as a number");
    std::array<char, 20> digits{};
    out.append(digits.begin(), std::to_chars(digits.begin(), digits.end(), number).ptr);
}

void append_all(std::string& out, const auto&... pieces) { (append_piece(out, pieces), ...); }

[[nodiscard]] std::string concat(const auto&... pieces) {
    std::string out;
    append_all(out, pieces...);
    return out;
}

}  // namespace causeway
