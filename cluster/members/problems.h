// Describes a cluster's problems for a person. They make `causeway cluster status` fail. Pure.
#pragma once

#include <string>
#include <vector>

#include "cluster/members/cluster_view.h"
#include "cluster/placement/zones.h"

namespace causeway::node {

// Returns the node's name, or a text such as "node 7" for an unknown node.
[[nodiscard]] std::string name_of(const ClusterView& view, NodeId id);
std::string name_of(const control::Model& model, NodeId id);
// Returns the group's name for messages: "set 3", or "the control group".
[[nodiscard]] std::string group_text(GroupId group);

[[nodiscard]] std::vector<std::string> problems_of(const ClusterView& view);

// Returns which further losses the cluster survives, besides the nodes that do not answer.
placement::FailureTolerance survival_of(const ClusterView& view);

// Returns why node `id` would not take or keep the group's leadership now, or an empty text.
std::string why_cannot_lead(const ClusterView& view, GroupId group, NodeId id);

}  // namespace causeway::node
