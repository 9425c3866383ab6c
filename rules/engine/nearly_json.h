// Texts that begin like JSON and are none. Two flaws are common among devices, and have only one
// meaning: the zero that closes a C string, and the nan or inf of printf(). Document reads those,
// and says where any other flaw is. Only a text that simdjson has refused comes here. Internal to
// rules/engine; pure.
#pragma once

#include <string>
#include <string_view>

namespace causeway::rules {

// Whether the text begins with { or [, behind a byte order mark and blanks.
[[nodiscard]] bool begins_like_json(std::string_view text);

// Effect: `out` is the text without its closing zeros, and with null for each nan, inf or infinity,
// in any case and with any sign. Text with another flaw stays invalid. False: nothing was changed.
[[nodiscard]] bool mend_json(std::string_view text, std::string& out);

// Returns the place and kind of the first flaw that mend_json() leaves, as in "at its byte 7:
// expected ':'". The words quote nothing of the text.
[[nodiscard]] std::string json_flaw(std::string_view text);

}  // namespace causeway::rules
