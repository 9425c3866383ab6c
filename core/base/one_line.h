// Makes untrusted text (an answer, a name, a file's line) fit into one line of a log or an error.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace causeway {

// The text as one line of valid UTF-8 without anything that moves a cursor or breaks or reorders a
// line: blanks of any kind become spaces, other control characters and what is not UTF-8 '?'.
[[nodiscard]] std::string one_line(std::string_view text);

// The start of `text` as one_line() gives it, trimmed and with single spaces. It has at most
// `bytes_max` bytes, which must be at least 3, and ends in «…» if something is left out.
[[nodiscard]] std::string first_words(std::string_view text, std::size_t bytes_max);

}  // namespace causeway
