// Follows GET /v1/stream for a subcommand, across restarts of the node. Blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {

struct StreamFollower {
    std::function<std::string()> query;  // of each try
    // Gets the hub's events, and the event "lost" once each time that the node goes offline.
    std::function<void(const std::string& name, const nlohmann::json& data)> on_event;
    std::function<bool()> goes_on;   // asked after each event, and ten times a second
    bool node_has_answered = false;  // to an earlier request, so its address is right
};

// Nullopt: `goes_on` returned false. Otherwise the answer that refused the stream or a watch, or
// the failure of the very first try. A node that has answered and then goes offline is waited for.
[[nodiscard]] std::optional<HttpAnswer> follow_events(const std::string& api,
                                                      const StreamFollower& follower);

}  // namespace causeway::root
