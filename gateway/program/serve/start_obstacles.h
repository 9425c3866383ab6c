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

// Effect: the line of a start that has failed gets its remedy. Returns the exit status for that.
int add_remedy(const Config& config, int status, std::string& line);

// `cluster.sets`. Where that is 0: as many as the data has, or for new data as fit this machine.
[[nodiscard]] std::uint32_t sets_to_open(const node::NodeOptions& options);

}  // namespace causeway::root
