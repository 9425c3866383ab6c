// Where a cluster must get to by itself once nothing goes wrong any more. Each function returns
// what is missing, in words, or nothing.
#pragma once

#include <string>

#include "test/sim/cluster/faults.h"

namespace causeway::sim {

// Every member that runs has its link to every other.
std::string missing_link(const Surroundings& around, const Faults::Nodes& nodes);

// Every node knows the newest control state and evaluates its rules. Every group has as many voters
// as it can, evenly spread over the nodes that do not drain, and the control group has recorded
// them. The newest level is in force in every set, and no node runs a set that has left it.
std::string unsettled(const Surroundings& around, const Faults::Nodes& nodes);

// A line for each node and replica, for whoever has to find out why.
std::string describe_replicas(const Surroundings& around, const Faults::Nodes& nodes);
// A voter lacks its replica, or is being sent a snapshot or needs one.
std::string not_returned(const Surroundings& around, const Faults::Nodes& nodes);
// A leader or a gateway that brakes publishers. Empty: there is none.
std::string shut_brake(const Faults::Nodes& nodes);
// What a set has dropped although it was acknowledged. Empty: nothing. Queues are left out where
// apps `purge` them, which is counted alike. Their own history is judged then.
std::string eviction(const Faults::Nodes& nodes, bool purge);

}  // namespace causeway::sim
