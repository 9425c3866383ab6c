// Zones: how many voters of a group one of them may hold, and which losses a cluster survives. A
// node without a zone counts as a zone of its own. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "cluster/control/model.h"

namespace causeway::placement {

class ZoneLimit {
public:
    // The limit is the lowest with which the nodes that may hold groups can fill one. `model` must
    // outlive it.
    explicit ZoneLimit(const control::Model& model);

    // Whether the zone of `node` stays within the limit if that is one more of `voters`.
    [[nodiscard]] bool admits(const std::vector<NodeId>& voters, NodeId node) const {
        return neighbours(voters, node) < voters_max_;
    }

private:
    // How many of `voters` are in the zone of `node`, not counting that itself.
    [[nodiscard]] std::size_t neighbours(const std::vector<NodeId>& voters, NodeId node) const;

    const control::Model& model_;
    std::size_t voters_max_ = 1;
};

struct ZoneLoss {
    std::string zone;
    std::vector<GroupId> lost{};  // They would have no majority. None: the loss is survived.
};

struct Survival {
    std::size_t nodes = 0;           // So many may be lost, whichever they are.
    std::vector<ZoneLoss> zones{};   // Those of the core nodes, by name.
    std::vector<NodeId> zoneless{};  // Core nodes without a zone, if others have one.
};

// What may be lost beside the nodes that are not `alive`, by the recorded voters.
[[nodiscard]] Survival survival_of(const control::Model& model, const std::set<NodeId>& alive);

}  // namespace causeway::placement
