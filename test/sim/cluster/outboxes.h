// A sink that is first called when all else has come to rest.
#pragma once

#include <string_view>
#include <vector>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

// All that the sets have for it, in the order in which they give it. The child of a split must keep
// its deliveries back until its parent has ended the older ones, so the youngest set is read first.
// Effect: the world runs while a child waits, and fails if that does not end.
std::vector<state::OutboxItem> drain_outboxes(const Surroundings& around, const Faults& faults,
                                              std::string_view sink);

}  // namespace causeway::sim
