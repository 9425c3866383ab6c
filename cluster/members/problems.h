// What is wrong with a cluster, in lines for a person: the list that makes `causeway cluster
// status` fail. Pure.
#pragma once

#include <string>
#include <vector>

#include "cluster/members/cluster_view.h"
#include "cluster/placement/zones.h"

namespace causeway::node {

// The node's name, or "node 7" for a node that the view does not know.
[[nodiscard]] std::string name_of(const ClusterView& view, NodeId id);
std::string name_of(const control::Model& model, NodeId id);
// "set 3", or "the control group".
[[nodiscard]] std::string group_text(GroupId group);

[[nodiscard]] std::vector<std::string> problems_of(const ClusterView& view);

// Which further losses the cluster survives, besides the nodes that do not answer.
placement::Survival survival_of(const ClusterView& view);

// Why node `id` would not take or keep the lead of the group now; empty: no reason is known.
std::string against_leading(const ClusterView& view, GroupId group, NodeId id);

}  // namespace causeway::node
