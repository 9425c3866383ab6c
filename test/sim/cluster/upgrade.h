// An operator who upgrades the cluster while everything else goes wrong: programs of two levels
// come and go, until the control group raises the level, by itself or because it is asked to.
#pragma once

#include <cstdint>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

class RollingUpgrade {
public:
    // Effect: every node is to start with a program of level `from`.
    RollingUpgrade(World& world, Faults::Nodes& nodes, FaultTotals& totals, std::uint32_t from);

    // Effect: every program is the new one, and stays.
    void stop();
    // Effect: as `causeway upgrade finish` at some node.
    void finish();

private:
    void next();

    World& world_;
    Faults::Nodes& nodes_;
    FaultTotals& totals_;
    std::uint32_t from_;
    NodeId last_founder_;
    bool stopped_ = false;
};

}  // namespace causeway::sim
