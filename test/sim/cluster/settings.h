// What the seed decides before a run begins.
#pragma once

#include "test/sim/cluster/run.h"

namespace causeway::sim {

NodeSettings draw_settings(Random& random, const RunOptions& options);

}  // namespace causeway::sim
