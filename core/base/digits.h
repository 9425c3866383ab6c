// Bytes as text and back: hexadecimal, base64 and percent-encoding. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway {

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

}  // namespace causeway
