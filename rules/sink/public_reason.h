// What the log, alarms, traces and the role read-only learn of a failed delivery. A receiver that
// refuses a message often quotes it, and they must not show payloads. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "rules/sink/sink.h"

namespace causeway::rules {

// Returns the reason without what a receiver has said of the message, such as "row: error 22P02"
// for "row: invalid input syntax for type integer: "x" (22P02)". Faults of the connection, the
// login or the table stay whole. `reason` may follow "… attempts: ".
[[nodiscard]] std::string public_reason(std::string_view reason);

// The public reason of the outcome, and its detail.
[[nodiscard]] std::string public_error(const DeliveryOutcome& outcome);

}  // namespace causeway::rules
