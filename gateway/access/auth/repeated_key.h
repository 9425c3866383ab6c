// A key that stands twice in one JSON object: readers keep the later value and say nothing. Whoever
// gets JSON from a person or another program looks for one first. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace causeway::auth {

// The path of the first key that its object has already, as "listeners[0].bind"; empty: there is
// none, or the text is no JSON or deeper than 64.
[[nodiscard]] std::string repeated_key(std::string_view json);

}  // namespace causeway::auth
