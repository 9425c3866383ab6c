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
inline constexpr std::string_view kClusterExistsMethod = "exists";

class Founding {
public:
    // `founders` are in the order of their ids 1, 2, 3 …. The other arguments must outlive this.
    Founding(std::vector<Founder> founders, Core& core, Calls& calls, ControlGroup& group);

    void query_founders_if_due();
    // Returns whether this node must still refrain from voting, campaigning and founding a cluster.
    [[nodiscard]] bool must_wait_for_founders() const;

    void send_cluster_exists(NodeId stranger);
    void on_cluster_exists(NodeId member);
    // Returns whether a member has said that the cluster knows this node by another data directory.
    [[nodiscard]] bool is_rejected_by_cluster() const {
        return !knows_cluster() && !founders_in_cluster_.empty();
    }

    // Returns why this node is in no cluster, with the remedy, or an empty text if it is in one.
    [[nodiscard]] std::string why_not_in_cluster() const;
    // Returns that text when it should be logged: after it has lasted, and then every minute.
    std::optional<std::string> problem_line_due_for_log();

private:
    [[nodiscard]] bool knows_cluster() const { return !control_group_.model().cluster_id.empty(); }
    [[nodiscard]] bool reported_no_cluster(NodeId id) const;
    [[nodiscard]] MonoMs now() const { return core_.clock().mono_ms(); }
    void on_founder_control_state(NodeId from, std::string_view state);

    std::map<NodeId, Founder> founders_;
    Core& core_;
    Calls& calls_;
    ControlGroup& control_group_;
    std::map<NodeId, std::uint64_t> uuid_by_founder_without_cluster_;
    std::set<NodeId> founders_in_cluster_;
    MonoMs next_founder_query_at_ = 0;
    MonoMs next_log_line_at_;
};

}  // namespace causeway::node
