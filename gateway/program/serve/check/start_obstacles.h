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

// Does not read the replicated log, the store or the audit log.
[[nodiscard]] std::vector<Obstacle> start_obstacles(const Config& config);

// Effect: adds the remedy to the error line of a failed start. Returns the exit status to use.
int add_remedy(const Config& config, int status, std::string& line);

// `cluster.sets`. Where that is 0: as many as the data has, or for new data as fit this machine.
[[nodiscard]] std::uint32_t sets_to_open(const node::NodeOptions& options);

}  // namespace causeway::root
