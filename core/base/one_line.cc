#include "core/base/one_line.h"

#include <algorithm>
#include <cstdint>

namespace causeway {
namespace {

struct Character {
    std::uint32_t code = 0;
    std::size_t size = 0;  // 0: no UTF-8
};

// The first character. Precondition: there is a byte. «RFC 3629» §4.
Character first_of(std::string_view text) {
    const auto lead = static_cast<unsigned char>(text[0]);
    if (lead < 0x80) {
        return {lead, 1};
    }
    const std::size_t size = lead >= 0xF0 ? 4 : (lead >= 0xE0 ? 3 : 2);
    if (lead < 0xC2 || lead > 0xF4 || text.size() < size) {
        return {};
    }
    std::uint32_t code = lead & (0x7FU >> size);
    for (std::size_t i = 1; i < size; ++i) {
        const auto byte = static_cast<unsigned char>(text[i]);
        if ((byte & 0xC0U) != 0x80) {
            return {};
        }
        code = (code << 6) | (byte & 0x3FU);
    }
    constexpr std::uint32_t kSmallest[] = {0, 0, 0x80, 0x800, 0x10000};
    const bool surrogate = code >= 0xD800 && code <= 0xDFFF;
    return code < kSmallest[size] || surrogate || code > 0x10FFFF ? Character{}
                                                                  : Character{code, size};
}

bool is_blank(std::uint32_t code) {
    return (code >= 0x09 && code <= 0x0D) || code == ' ' || code == 0x85 || code == 0x2028 ||
           code == 0x2029;
}

// Controls, and what changes the direction of the text around it.
bool is_control(std::uint32_t code) {
    return code < 0x20 || (code >= 0x7F && code <= 0x9F) || code == 0x61C || code == 0x200E ||
           code == 0x200F || (code >= 0x202A && code <= 0x202E) ||
           (code >= 0x2066 && code <= 0x2069) || code == 0xFEFF;
}

}  // namespace

std::string one_line(std::string_view text) {
    std::string line;
    line.reserve(text.size());
    while (!text.empty()) {
        const Character next = first_of(text);
        if (next.size != 0 && is_blank(next.code)) {
            line += ' ';
        } else if (next.size == 0 || is_control(next.code)) {
            line += '?';
        } else {
            line.append(text.substr(0, next.size));
        }
        text.remove_prefix(std::max<std::size_t>(next.size, 1));
    }
    return line;
}

std::string first_words(std::string_view text, std::size_t bytes_max) {
    constexpr std::string_view kMore = "…";
    std::string line = one_line(text);
    line.erase(
        std::unique(line.begin(), line.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
        line.end());
    line.erase(0, line.starts_with(' ') ? 1 : 0);
    if (line.ends_with(' ')) {
        line.pop_back();
    }
    if (line.size() <= bytes_max) {
        return line;
    }
    std::size_t end = bytes_max - kMore.size();
    while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xC0U) == 0x80) {
        --end;  // not within a character
    }
    return line.substr(0, end).append(kMore);
}

}  // namespace causeway
