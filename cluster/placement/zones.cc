#include "cluster/placement/zones.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>

#include "cluster/placement/place.h"

namespace causeway::placement {
namespace {

std::string_view zone_of(const control::Model& model, NodeId id) {
    const auto node = model.nodes.find(id);
    return node == model.nodes.end() ? std::string_view() : node->second.zone;
}

}  // namespace

VotersPerZoneLimit::VotersPerZoneLimit(const control::Model& model) : model_(model) {
    std::map<std::string_view, std::size_t> sizes;
    for (const auto& [id, node] : model.nodes) {
        sizes[node.zone] += may_hold(model, id) ? 1 : 0;
    }
    const auto places = [&] {
        std::size_t count = 0;
        for (const auto& [zone, size] : sizes) {
            count += zone.empty() ? size : std::min(size, voters_per_zone_max_);
        }
        return count;
    };
    for (const std::size_t wanted = voters_wanted(model); places() < wanted;) {
        ++voters_per_zone_max_;
    }
}

std::size_t VotersPerZoneLimit::other_voters_in_zone_of(const std::vector<NodeId>& voters,
                                                        NodeId node) const {
    const std::string_view zone = zone_of(model_, node);
    const auto is_neighbour = [&](NodeId id) { return id != node && zone_of(model_, id) == zone; };
    return zone.empty() ? 0 : static_cast<std::size_t>(std::ranges::count_if(voters, is_neighbour));
}

FailureTolerance failure_tolerance_of(const control::Model& model, const std::set<NodeId>& alive) {
    FailureTolerance tolerance;
    std::set<std::string> zones;
    for (const auto& [id, node] : model.nodes) {
        if (node.roles.core && !node.zone.empty()) {
            zones.insert(node.zone);
        } else if (node.roles.core) {
            tolerance.nodes_without_zone.push_back(id);
        }
    }
    for (const std::string& zone : zones) {
        tolerance.zones.push_back({zone});
    }
    if (zones.empty()) {
        tolerance.nodes_without_zone.clear();
    }
    std::optional<std::size_t> least_spare;
    for (const auto& [group, members] : model.groups) {
        if (members.voters.empty() || control::is_mirror(model, group)) {
            continue;
        }
        std::vector<NodeId> left = members.voters;
        std::erase_if(left, [&alive](NodeId id) { return !alive.contains(id); });
        const std::size_t majority = members.voters.size() / 2 + 1;
        const std::size_t spare = left.size() - std::min(left.size(), majority);
        least_spare = std::min(least_spare.value_or(spare), spare);
        for (ZoneFailureImpact& loss : tolerance.zones) {
            const auto is_outside = [&](NodeId id) { return zone_of(model, id) != loss.zone; };
            if (static_cast<std::size_t>(std::ranges::count_if(left, is_outside)) < majority) {
                loss.groups_losing_majority.push_back(group);
            }
        }
    }
    tolerance.tolerated_node_failures = least_spare.value_or(0);
    return tolerance;
}

}  // namespace causeway::placement
