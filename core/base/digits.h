// Bytes as text and back: decimal, hexadecimal, base64 and percent-encoding. Pure; any thread.
#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway {

// The number that `text` spells in decimal digits. Nullopt: it is anything else, or does not fit.
template <std::unsigned_integral Number = std::uint64_t>
[[nodiscard]] std::optional<Number> whole_number(std::string_view text) {
    Number number = 0;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

// The hexadecimal digit of the lowest four bits, in lower case.
[[nodiscard]] constexpr char hex_digit(std::uint64_t bits) {
    return "0123456789abcdef"[bits & 15U];
}
void append_hex(std::string_view bytes, std::string& out);
[[nodiscard]] std::string to_hex(std::string_view bytes);
// The number as 16 hexadecimal digits.
[[nodiscard]] std::string hex_of(std::uint64_t number);
// Accepts upper and lower case; nullopt: not hexadecimal.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);
// As from_hex(), but appends the bytes. False: not hexadecimal, and `out` may have gained a part.
[[nodiscard]] bool decode_hex(std::string_view text, std::string& out);

// Base64 of «RFC 4648» §4. Writing pads. Reading is strict, as credentials need it, but padding is
// optional. The URL form (§5) has no padding.
void append_base64(std::string_view bytes, std::string& out);
[[nodiscard]] std::string to_base64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
[[nodiscard]] std::string to_base64url(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);
// Appends the bytes of base64 as other programs write it: with white space, any padding, and stray
// bits in the last character. False: `text` is something else, and `out` may have gained a part.
[[nodiscard]] bool decode_base64(std::string_view text, std::string& out);

// Effect: appends the byte as %XX.
void append_percent(char byte, std::string& out);
// Effect: appends `text`, with %XX for each byte but letters, digits and -._~ («RFC 3986» §2.3).
void append_percent_encoded(std::string_view text, std::string& out);
// Appends `text` with each %XX decoded. False: an escape is broken, and `out` may have gained a
// part.
[[nodiscard]] bool decode_percent(std::string_view text, bool plus_is_space, std::string& out);

}  // namespace causeway
