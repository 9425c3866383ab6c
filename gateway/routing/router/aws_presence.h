// The messages by which AWS IoT tells apps that a device has connected or left
// (docs/start/from-aws.md, "Presence"). Pure; any thread.
#pragma once

#include <string>

#include "core/message/event.h"

namespace causeway::router {

inline constexpr EventMask kPresenceEvents =
    mask_of(EventKind::kClientConnected) | mask_of(EventKind::kClientDisconnected);

// Appends a RouteOutput that publishes the message for one of kPresenceEvents. A client id that
// cannot stand in a topic gets none.
void append_aws_presence(const Event& event, std::string& outputs);

}  // namespace causeway::router
