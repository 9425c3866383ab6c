// The events of many loops and nodes as one story, and their forms in JSON. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "gateway/access/history/history.h"

namespace causeway::sessions {

using Events = std::vector<history::Event>;

// Sorts events newest first, and merges the repeats that different loops of a node have seen.
[[nodiscard]] Events folded(Events events);
// As folded(), for the events of one client or device. The connections of each client id stand in
// their true order whatever the nodes' clocks say, and a takeover names the one that took over.
[[nodiscard]] Events story_of(Events events);
// Returns the events that nodes remember together with those that a set has stored, each once. A
// stored connection that has a successor and no end gets one, with the cause kNodeLost.
[[nodiscard]] Events with_stored(Events remembered, Events stored);

// For people, such as "MQTT 5.0 over WebSocket", from the two keys of the API. Empty: unknown.
[[nodiscard]] std::string protocol_in_words(std::string_view protocol, bool websocket);
// The value of the key `protocol`; empty: unknown.
[[nodiscard]] std::string_view protocol_name(history::Client::Protocol protocol);
// Whether it is of HTTP or CoAP, whose events bear the device's key in place of a client id.
[[nodiscard]] bool is_translated(const history::Event& event);

// An event as the API shows it.
[[nodiscard]] nlohmann::json event_in_words(const history::Event& event);
// The form in which nodes exchange events. unpack_events() throws nlohmann's exceptions.
[[nodiscard]] nlohmann::json pack_events(const Events& events);
void unpack_events(const nlohmann::json& packed, const std::string& node, Events& out);

}  // namespace causeway::sessions
