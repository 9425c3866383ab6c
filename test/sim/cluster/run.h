// One simulated run of a whole cluster, from one seed: nodes with gateways, devices, an operator, a
// network, and in its first phase faults; in its second everything is healed and must come right.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "test/sim/cluster/totals.h"

namespace causeway::sim {

struct RunOptions {
    std::uint64_t seed = 1;
    std::size_t trace_lines = 0;  // the last so many are kept; 0: none
    Workload workload = Workload::kFull;
    bool splits = false;
    bool campus = false;  // a second one follows, and takes over
    bool covers = false;
    bool spread = false;  // prefixes are spread; not with both Workload::kRules and `splits`
    bool sleepers = false;  // only with Workload::kLight, and with `splits` or nothing else
};

struct RunResult {
    std::string failure;  // empty: all held
    std::string settings;
    std::vector<std::string> trace;
    RunTotals totals;
};

RunResult run_cluster(const RunOptions& options);

}  // namespace causeway::sim
