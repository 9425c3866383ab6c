// Zones: how many voters of a group one zone may hold, and which losses a cluster survives. A node
// without a zone counts as a zone of its own. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "cluster/control/model.h"

namespace causeway::placement {

class VotersPerZoneLimit {
public:
    // Picks the lowest limit at which the eligible nodes fill a group. `model` must outlive this.
    explicit VotersPerZoneLimit(const control::Model& model);

    // Returns whether the zone of `node` stays within the limit if `node` is added to `voters`.
    [[nodiscard]] bool allows_voter(const std::vector<NodeId>& voters, NodeId node) const {
        return voters_in_same_zone(voters, node) < voters_per_zone_max_;
    }

private:
    // Returns how many of `voters` are in the zone of `node`, not counting `node` itself.
    [[nodiscard]] std::size_t voters_in_same_zone(const std::vector<NodeId>& voters,
                                                  NodeId node) const;

    const control::Model& model_;
    std::size_t voters_per_zone_max_ = 1;
};

struct ZoneFailureImpact {
    std::string zone;
    std::vector<GroupId>
        groups_losing_majority{};  // Groups left without a majority. None: the loss is survived.
};

struct FailureTolerance {
    std::size_t nodes = 0;  // The cluster survives the loss of any this many nodes.
    std::vector<ZoneFailureImpact> zones{};    // The zones of the core nodes, by name.
    std::vector<NodeId> nodes_without_zone{};  // Core nodes without a zone, if others have one.
};

// Returns which further losses the recorded voters survive, besides the nodes not in `alive`.
[[nodiscard]] FailureTolerance survival_of(const control::Model& model,
                                           const std::set<NodeId>& alive);

}  // namespace causeway::placement
