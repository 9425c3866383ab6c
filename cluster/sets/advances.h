// Runs the rules on the records that a stream publishes, before they are logged. A lane's loop.
#pragma once

#include <string>
#include <string_view>

#include "core/message/router.h"

namespace causeway::node {

// Returns the kCursor as it is to be logged. Each record that it publishes has the outputs of the
// rules, and the command ends early if these make it too large.
[[nodiscard]] std::string run_rules_on_cursor_advance(std::string_view command, Router& router,
                                                      SetMs now);

}  // namespace causeway::node
