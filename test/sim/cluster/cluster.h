// One simulated cluster: its nodes and their network, what befalls them, who runs them, and the
// checks that see them all. A run has one, or one for each campus.
#pragma once

#include "test/sim/cluster/operator.h"

namespace causeway::sim {

struct SimCluster {
    // `campus` is null in a run without campuses.
    SimCluster(World& world, const NodeSettings& settings, Router& rules, CampusEnd* campus)
        : checker(world, settings.founders, settings.sets, settings.bounds.replica.raft),
          control_check(world, checker),
          split_check(
              world,
              (settings.splits != 0 || settings.spreads) && campus == nullptr ? settings.sets : 0,
              control_check.truth()),
          network(world, NetworkOptions{}),
          around{world, network, checker, control_check, split_check, rules, settings, campus},
          faults(around, nodes),
          people(around, faults, nodes) {}

    [[nodiscard]] const control::Model& truth() const { return control_check.truth(); }

    ClusterChecker checker;
    ControlCheck control_check;
    SplitCheck split_check;
    Network network;
    Surroundings around;
    Faults::Nodes nodes;
    Faults faults;
    Operator people;
};

}  // namespace causeway::sim
