// Times as rules give them to destinations. Pure; any thread.
#pragma once

#include <optional>
#include <string_view>

#include <absl/time/time.h>

namespace causeway::rules {

// RFC 3339, also with a blank for its T, without its zone or without its time of day. The zone is
// then UTC. A server's own reading would also take "now", and guess at "1/2/3".
[[nodiscard]] std::optional<absl::Time> time_in_text(std::string_view text);

}  // namespace causeway::rules
