// What is wrong with a cluster, in lines for a person: the list that makes `causeway cluster
// status` fail. Pure.
#pragma once

#include <string>
#include <vector>

#include "cluster/members/cluster_view.h"

namespace causeway::node {

// "node 7" for one that the view does not know.
[[nodiscard]] std::string name_of(const ClusterView& view, NodeId id);
std::string name_of(const control::Model& model, NodeId id);
// "set 3", or "the control group".
[[nodiscard]] std::string group_text(GroupId group);

[[nodiscard]] std::vector<std::string> problems_of(const ClusterView& view);

}  // namespace causeway::node
