// What this machine would put in the way of a start: its data directory and its addresses. For
// `causeway serve --check`, which may run beside the hub, so nothing is written and nobody listens.
#pragma once

#include <string>
#include <vector>

#include "gateway/program/config/config.h"

namespace causeway::root {

struct Obstacle {
    std::string part;  // "data", or a key of the configuration
    std::string what;  // with the remedy
    bool certain = true;
};

// The log, the store and the audit log are not read.
[[nodiscard]] std::vector<Obstacle> start_obstacles(const Config& config);

}  // namespace causeway::root
