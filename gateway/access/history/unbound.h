// How the history says that a sub-device has gone offline because it left its gateway.
#pragma once

#include <string_view>

namespace causeway::history {

// With Cause::kPermissionsChanged, a detail of these words and the gateway's key is the reason.
inline constexpr std::string_view kWasUnboundFrom = "it was unbound from ";

}  // namespace causeway::history
