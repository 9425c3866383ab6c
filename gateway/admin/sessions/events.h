// The events of many loops and nodes as one story, and their forms in JSON. Pure.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "gateway/access/history/history.h"

namespace causeway::sessions {

using Events = std::vector<history::Event>;

// Newest first, with the repeats that different loops of a node have seen as one.
[[nodiscard]] Events folded(Events events);
// The same for the events of one client. Its connections stand in their true order whatever the
// nodes' clocks say, and a takeover says by whom.
[[nodiscard]] Events story_of(Events events);

// As the API shows it.
[[nodiscard]] nlohmann::json event_in_words(const history::Event& event);
// Between nodes. Reading throws nlohmann's exceptions.
[[nodiscard]] nlohmann::json pack_events(const Events& events);
void unpack_events(const nlohmann::json& packed, const std::string& node, Events& out);

}  // namespace causeway::sessions
