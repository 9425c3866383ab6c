// The cluster as one node sees it and what an operator may ask of it, for the HTTP API. Plain data.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/control/machine.h"
#include "cluster/members/coordination.h"
#include "cluster/members/report.h"

namespace causeway::node {

struct ClusterView {
    NodeId self;
    std::string name;       // of the cluster
    NodeId control_leader;  // 0: not known
    control::Model model;   // as far as this node knows; not created: cluster_id is empty
    Reports reports;        // of the nodes that answered within a second
    std::string founding;   // Founding::why_not_in_cluster()
    // Placement's next steps, with what is in the way left out.
    std::vector<placement::Step> under_way;
    std::uint32_t hot_load = 0;  // this node's, for advise_growth()
};

// What another node's program says to a question of ours (Node::ask_nodes).
struct NodeAnswer {
    NodeId node;
    std::string name;
    std::optional<std::string> text;  // nullopt: it does not answer
    // It says that it cannot answer, an older program for one: asking again is of no use.
    bool refuses = false;
};

// What became of a request. `message` is one line for a person.
struct Answer {
    bool ok = false;
    bool known = true;  // false: whether it took effect is not known
    control::Outcome outcome;
    std::string message;
};

}  // namespace causeway::node
