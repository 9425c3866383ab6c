// How a gateway reads the retained message of one topic for a client (docs/formats/commands.md).
#pragma once

#include <string_view>

namespace causeway {

// A read of the record with this key and a topic behind it finds one record. Its value is the body
// of the topic's retained message, or empty.
inline constexpr std::string_view kRetainedQuery{"\0R", 2};

// A topic between a session and the translator of another protocol. The payload of a publish to it
// is the topic to be read. In the place of JSON, its shadow::Answer has the message as a PUBLISH of
// MQTT 5.0, or the reason for a refusal.
inline constexpr std::string_view kRetainedRequestTopic = "$retained";

}  // namespace causeway
