// Zones: how many voters of a group one zone may hold, and which losses a cluster survives. A node
// without a zone counts as a zone of its own. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "cluster/control/model.h"

namespace causeway::placement {

class ZoneLimit {
public:
    // Picks the lowest limit at which the eligible nodes fill a group. `model` must outlive this.
    explicit ZoneLimit(const control::Model& model);

    // Returns whether the zone of `node` stays within the limit if `node` is added to `voters`.
    [[nodiscard]] bool admits(const std::vector<NodeId>& voters, NodeId node) const {
        return voters_in_same_zone(voters, node) < voters_max_;
    }

private:
    // Returns how many of `voters` are in the zone of `node`, not counting `node` itself.
    [[nodiscard]] std::size_t voters_in_same_zone(const std::vector<NodeId>& voters,
                                                  NodeId node) const;

    const control::Model& model_;
    std::size_t voters_max_ = 1;
};

struct ZoneLoss {
    std::string zone;
    std::vector<GroupId> lost{};  // Groups left without a majority. None: the loss is survived.
};

struct Survival {
    std::size_t nodes = 0;           // The cluster survives the loss of any this many nodes.
    std::vector<ZoneLoss> zones{};   // The zones of the core nodes, by name.
    std::vector<NodeId> zoneless{};  // Core nodes without a zone, if others have one.
};

// Returns which further losses the recorded voters survive, besides the nodes not in `alive`.
[[nodiscard]] Survival survival_of(const control::Model& model, const std::set<NodeId>& alive);

}  // namespace causeway::placement
