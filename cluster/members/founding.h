// Keeps founders that start with empty data directories from founding a second cluster beside the
// one that exists (INV-one-cluster). A node that knows of no cluster takes no part in an election
// of the control group until every other founder has answered that it knows of none either. A
// founder that belongs to a cluster never says so: it gives a member the control state, and
// refuses anyone else.
//
// Deterministic; core loop only. Control owns it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/calls.h"
#include "cluster/members/control_group.h"
#include "cluster/sets/core.h"

namespace causeway::node {

struct Founder {
    std::string name;
    std::string address;
    control::Roles roles;
};

// The call by which a member tells a node with another data directory that the cluster exists.
inline constexpr std::string_view kExistsMethod = "exists";

class Founding {
public:
    // `founders` are in the order of their ids 1, 2, 3 …. The other arguments must outlive this.
    Founding(std::vector<Founder> founders, Core& core, Calls& calls, ControlGroup& group);

    // Effect: asks the founders that have not answered yet.
    void tick();
    // Whether this node must not vote, stand for election or found a cluster.
    [[nodiscard]] bool waits() const;

    void tell_exists(NodeId stranger);
    void on_exists(NodeId member);
    // Whether a member has said that the cluster knows this node by another data directory.
    [[nodiscard]] bool is_too_late() const { return !knows_cluster() && !members_.empty(); }

    // Why this node is in no cluster, and the remedy. Empty if it is in one.
    [[nodiscard]] std::string problem() const;
    // Effect: returns problem() when it is due for the program's log: once it has lasted, and then
    // every minute.
    std::optional<std::string> line();

private:
    [[nodiscard]] bool knows_cluster() const { return !group_.model().cluster_id.empty(); }
    [[nodiscard]] bool has_agreed(NodeId id) const;
    [[nodiscard]] MonoMs now() const { return core_.clock().mono_ms(); }
    void on_state(NodeId from, std::string_view state);

    std::map<NodeId, Founder> founders_;
    Core& core_;
    Calls& calls_;
    ControlGroup& group_;
    std::map<NodeId, std::uint64_t> agreed_;  // each with the data directory that it answered from
    std::set<NodeId> members_;                // founders that said that the cluster exists
    MonoMs ask_at_ = 0;
    MonoMs tell_at_;
};

}  // namespace causeway::node
