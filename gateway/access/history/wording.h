// An event's reason and remedy for an operator. Those of a denial name its topic and the permission
// that decided, and the others are those of cause.h. Pure; any thread.
#pragma once

#include <string>

#include "gateway/access/history/history.h"

namespace causeway::history {

// Clauses without a full stop, in one line. Precondition: the event is not of the kind kConnected.
[[nodiscard]] std::string reason(const Event& event);
[[nodiscard]] std::string remedy(const Event& event);

}  // namespace causeway::history
