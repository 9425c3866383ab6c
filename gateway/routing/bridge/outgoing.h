// The half of an MQTT bridge that sends: the Destination of the kind `mqtt`. Each has a loop of its
// own, which turns on the destination's thread. Source: docs/rules/mqtt-bridge.md.
#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::bridge {

std::unique_ptr<rules::Destination> make_outgoing(const rules::DestinationOptions& options);

}  // namespace causeway::bridge
