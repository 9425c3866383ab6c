// Text as people, editors and shells save it: with a byte order mark, in UTF-16, with a line end
// after a secret. core/io/text_file.h decodes whole files with this. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway {

// The text without a leading UTF-8 byte order mark.
[[nodiscard]] std::string_view without_mark(std::string_view text);

// The text without trailing line ends, for a file that holds one value.
[[nodiscard]] std::string_view without_line_end(std::string_view text);

// The text up to its first line end.
[[nodiscard]] std::string_view first_line(std::string_view text);

// Decodes the first line of input that is read line by line, and drops its byte order mark. Errors:
// the input is in UTF-16 or UTF-32.
[[nodiscard]] Result<std::string> decode_first_line(std::string line);

// Returns the bytes as UTF-8 without a byte order mark. UTF-16 is decoded if it has a mark; other
// bytes stay as they are, valid UTF-8 or not. Errors, each with its remedy: UTF-16 without a mark
// or with half a character, and UTF-32.
[[nodiscard]] Result<std::string> decode_text(std::string bytes);

// Effect: appends the character in UTF-8. Precondition: a code point of Unicode.
void append_utf8(std::uint32_t character, std::string& out);

}  // namespace causeway
