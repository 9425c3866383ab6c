// What is wrong with a cluster, in lines for a person: the list that makes `causeway cluster
// status` fail. Pure.
#pragma once

#include <string>
#include <vector>

#include "cluster/members/cluster_view.h"
#include "cluster/placement/zones.h"

namespace causeway::node {

// "node 7" for one that the view does not know.
[[nodiscard]] std::string name_of(const ClusterView& view, NodeId id);
std::string name_of(const control::Model& model, NodeId id);
// "set 3", or "the control group".
[[nodiscard]] std::string group_text(GroupId group);

[[nodiscard]] std::vector<std::string> problems_of(const ClusterView& view);

// What may be lost beside the nodes that do not answer.
placement::Survival survival_of(const ClusterView& view);

// Why that node would not take over the group now, or would give it away again; empty: no reason is
// known.
std::string against_leading(const ClusterView& view, GroupId group, NodeId id);

}  // namespace causeway::node
