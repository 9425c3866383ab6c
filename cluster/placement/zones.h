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

    [[nodiscard]] bool zone_has_room_for_voter(const std::vector<NodeId>& voters,
                                               NodeId node) const {
        return other_voters_in_zone_of(voters, node) < voters_per_zone_max_;
    }

private:
    [[nodiscard]] std::size_t other_voters_in_zone_of(const std::vector<NodeId>& voters,
                                                      NodeId node) const;

    const control::Model& model_;
    std::size_t voters_per_zone_max_ = 1;
};

struct ZoneFailureImpact {
    std::string zone;
    std::vector<GroupId> groups_losing_majority{};
};

struct FailureTolerance {
    std::size_t tolerated_node_failures = 0;   // It holds whichever nodes fail.
    std::vector<ZoneFailureImpact> zones{};    // The zones of the core nodes, by name.
    std::vector<NodeId> nodes_without_zone{};  // Core nodes without a zone, if others have one.
};

// Returns which further losses the recorded voters survive, besides the nodes not in `alive`.
[[nodiscard]] FailureTolerance failure_tolerance_of(const control::Model& model,
                                                    const std::set<NodeId>& alive);

}  // namespace causeway::placement
