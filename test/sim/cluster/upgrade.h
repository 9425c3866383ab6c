// An operator who upgrades the cluster while everything else goes wrong: programs of two levels
// come and go, and at some moment when all are new the level rises. Nodes hear of that one by one,
// as they would from the control group.
#pragma once

#include <cstdint>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

class RollingUpgrade {
public:
    // Effect: every node is to start with a program of level `from`.
    RollingUpgrade(World& world, Faults::Nodes& nodes, FaultTotals& totals, std::uint32_t from);

    // Effect: no more programs are replaced.
    void stop() { stopped_ = true; }

private:
    void next();
    void finish();

    World& world_;
    Faults::Nodes& nodes_;
    FaultTotals& totals_;
    std::uint32_t from_;
    bool stopped_ = false;
};

}  // namespace causeway::sim
