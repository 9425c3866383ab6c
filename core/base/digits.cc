#include "core/base/digits.h"

#include <algorithm>
#include <array>
#include <utility>

namespace causeway {
namespace {

constexpr std::string_view kStandard =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrl =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

void write_sextets(std::string_view bytes, std::string_view alphabet, std::string& out) {
    const std::size_t start = out.size();
    out.resize(start + (bytes.size() + 2) / 3 * 4);
    char* to = out.data() + start;
    for (std::size_t i = 0; i < bytes.size(); i += 3) {
        const std::size_t count = std::min<std::size_t>(3, bytes.size() - i);
        std::uint32_t group = 0;
        for (std::size_t k = 0; k < 3; ++k) {
            group = group << 8 | (k < count ? static_cast<unsigned char>(bytes[i + k]) : 0U);
        }
        for (std::size_t k = 0; k < 4; ++k) {
            *to++ = k <= count ? alphabet[group >> (18 - 6 * k) & 63U] : '=';
        }
    }
}

using Sextets = std::array<std::int8_t, 256>;

constexpr Sextets values_of(std::string_view alphabet) {
    Sextets values{};
    for (auto& value : values) {
        value = -1;
    }
    for (std::size_t i = 0; i < alphabet.size(); ++i) {
        values[static_cast<unsigned char>(alphabet[i])] = static_cast<std::int8_t>(i);
    }
    return values;
}

constexpr Sextets kStandardSextets = values_of(kStandard);
constexpr Sextets kUrlSextets = values_of(kUrl);

// Appends the bytes of a text without padding. Returns the bits that are left of its last
// character, or nullopt if it is not base64.
std::optional<std::uint32_t> read_sextets(std::string_view text, const Sextets& values,
                                          bool skips_white_space, std::string& out) {
    const std::size_t start = out.size();
    out.resize(start + text.size() / 4 * 3 + 2);
    char* to = out.data() + start;
    std::uint32_t group = 0;
    unsigned bits = 0;
    for (const char c : text) {
        const std::int8_t value = values[static_cast<unsigned char>(c)];
        if (value < 0) {
            if (skips_white_space && (c == '\n' || c == '\r' || c == ' ' || c == '\t')) {
                continue;
            }
            out.resize(start);
            return std::nullopt;
        }
        group = group << 6 | static_cast<std::uint32_t>(value);
        bits += 6;
        if (bits >= 8) {
            bits -= 8;
            *to++ = static_cast<char>(group >> bits);
        }
    }
    out.resize(static_cast<std::size_t>(to - out.data()));
    return bits == 6 ? std::nullopt : std::optional(group & ((1U << bits) - 1));
}

// What is left of the last character must be zero, so that no two texts mean the same.
std::optional<std::string> read_sextets_strictly(std::string_view text, const Sextets& values) {
    std::string out;
    const bool is_exact = read_sextets(text, values, false, out) == 0U;
    return is_exact ? std::optional(std::move(out)) : std::nullopt;
}

// The value of a hexadecimal digit, or -1.
int hex_value(char c) {
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

}  // namespace

void append_hex(std::string_view bytes, std::string& out) {
    for (const unsigned char byte : bytes) {
        out.push_back(hex_digit(byte >> 4U));
        out.push_back(hex_digit(byte));
    }
}

std::string to_hex(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size() * 2);
    append_hex(bytes, out);
    return out;
}

std::string hex_of(std::uint64_t number) {
    std::string out(16, '0');
    for (auto digit = out.rbegin(); number != 0; ++digit, number >>= 4U) {
        *digit = hex_digit(number);
    }
    return out;
}

bool decode_hex(std::string_view text, std::string& out) {
    for (; text.size() >= 2; text.remove_prefix(2)) {
        const int high = hex_value(text[0]);
        const int low = hex_value(text[1]);
        if (high < 0 || low < 0) {
            return false;
        }
        out.push_back(static_cast<char>(high * 16 + low));
    }
    return text.empty();
}

std::optional<std::string> from_hex(std::string_view text) {
    std::string out;
    out.reserve(text.size() / 2);
    return decode_hex(text, out) ? std::optional(std::move(out)) : std::nullopt;
}

void append_base64(std::string_view bytes, std::string& out) {
    write_sextets(bytes, kStandard, out);
}

std::string to_base64(std::string_view bytes) {
    std::string out;
    append_base64(bytes, out);
    return out;
}

std::string to_base64url(std::string_view bytes) {
    std::string out;
    write_sextets(bytes, kUrl, out);
    out.resize((bytes.size() * 4 + 2) / 3);
    return out;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.size() % 4 == 0) {
        for (int i = 0; i < 2 && text.ends_with('='); ++i) {
            text.remove_suffix(1);
        }
    }
    return read_sextets_strictly(text, kStandardSextets);
}

std::optional<std::string> from_base64url(std::string_view text) {
    return read_sextets_strictly(text, kUrlSextets);
}

bool decode_base64(std::string_view text, std::string& out) {
    text = text.substr(0, text.find_last_not_of("=\r\n \t") + 1);
    return read_sextets(text, kStandardSextets, true, out).has_value();
}

void append_percent(char byte, std::string& out) {
    constexpr std::string_view kUpperDigits = "0123456789ABCDEF";
    const auto bits = static_cast<unsigned char>(byte);
    out.append({'%', kUpperDigits[bits >> 4U], kUpperDigits[bits & 15U]});
}

void append_percent_encoded(std::string_view text, std::string& out) {
    for (const char c : text) {
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            c == '-' || c == '.' || c == '_' || c == '~') {
            out.push_back(c);
        } else {
            append_percent(c, out);
        }
    }
}

bool decode_percent(std::string_view text, bool plus_is_space, std::string& out) {
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            out.push_back(plus_is_space && text[i] == '+' ? ' ' : text[i]);
        } else if (i + 2 < text.size() && decode_hex(text.substr(i + 1, 2), out)) {
            i += 2;
        } else {
            return false;
        }
    }
    return true;
}

}  // namespace causeway
