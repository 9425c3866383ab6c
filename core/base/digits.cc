#include "core/base/digits.h"

#include <array>

namespace causeway {
namespace {

constexpr std::string_view kStandard =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrl =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::string encode_base64(std::string_view bytes, std::string_view alphabet, bool pad) {
    std::string out;
    out.reserve((bytes.size() + 2) / 3 * 4);
    std::uint32_t group = 0;
    unsigned bits = 0;
    for (const char c : bytes) {
        group = group << 8 | static_cast<unsigned char>(c);
        bits += 8;
        while (bits >= 6) {
            bits -= 6;
            out.push_back(alphabet[group >> bits & 63U]);
        }
    }
    if (bits != 0) {
        out.push_back(alphabet[group << (6 - bits) & 63U]);
    }
    while (pad && out.size() % 4 != 0) {
        out.push_back('=');
    }
    return out;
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

// Strict: what is left of the last character must be zero, so that no two texts mean the same.
std::optional<std::string> decode_base64(std::string_view text, const Sextets& values) {
    if (text.size() % 4 == 1) {
        return std::nullopt;
    }
    std::string out;
    out.reserve(text.size() / 4 * 3 + 2);
    std::uint32_t group = 0;
    unsigned bits = 0;
    for (const char c : text) {
        const std::int8_t value = values[static_cast<unsigned char>(c)];
        if (value < 0) {
            return std::nullopt;
        }
        group = (group << 6 | static_cast<std::uint32_t>(value)) & 0xFFFFFU;
        bits += 6;
        if (bits >= 8) {
            bits -= 8;
            out.push_back(static_cast<char>(group >> bits));
        }
    }
    if ((group & ((1U << bits) - 1)) != 0) {
        return std::nullopt;
    }
    return out;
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

std::optional<std::string> from_hex(std::string_view text) {
    if (text.size() % 2 != 0) {
        return std::nullopt;
    }
    const auto digit = [](char c) {
        return c >= '0' && c <= '9'   ? c - '0'
               : c >= 'a' && c <= 'f' ? c - 'a' + 10
               : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                      : -1;
    };
    std::string out;
    out.reserve(text.size() / 2);
    for (std::size_t i = 0; i < text.size(); i += 2) {
        const int high = digit(text[i]);
        const int low = digit(text[i + 1]);
        if (high < 0 || low < 0) {
            return std::nullopt;
        }
        out.push_back(static_cast<char>(high * 16 + low));
    }
    return out;
}

std::string to_base64(std::string_view bytes) { return encode_base64(bytes, kStandard, true); }
std::string to_base64url(std::string_view bytes) { return encode_base64(bytes, kUrl, false); }

std::optional<std::string> from_base64(std::string_view text) {
    static constexpr Sextets kValues = values_of(kStandard);
    if (text.size() % 4 == 0) {
        for (int i = 0; i < 2 && text.ends_with('='); ++i) {
            text.remove_suffix(1);
        }
    }
    return decode_base64(text, kValues);
}

std::optional<std::string> from_base64url(std::string_view text) {
    static constexpr Sextets kValues = values_of(kUrl);
    return decode_base64(text, kValues);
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

}  // namespace causeway
