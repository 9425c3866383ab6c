// What must hold of the control group and of the replicas that it moves, as somebody sees it who
// sees all nodes at once. Each finding begins with the name of its invariant
// (docs/internals/invariants.md).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "cluster/control/machine.h"
#include "test/sim/cluster/checker.h"

namespace causeway::sim {

// What was committed while faults went on.
struct ControlTotals {
    std::uint64_t joins = 0;
    std::uint64_t drains = 0;
    std::uint64_t removals = 0;
    std::uint64_t rule_versions = 0;  // activated
    std::uint64_t level_rises = 0;
    std::uint64_t voters_added = 0;
    std::uint64_t voters_removed = 0;
    std::uint64_t replicas_erased = 0;
    std::uint64_t replicas_erased_for_room = 0;
};

class ControlCheck {
public:
    ControlCheck(World& world, ClusterChecker& logs);

    // All that any node has applied.
    [[nodiscard]] const control::Model& truth() const { return machine_.model(); }

    // A node goes by this state from now on: it is what the committed entries give. `log` is that
    // of its replica, if it has one.
    void knows(NodeId node, const control::Model& model, const raft::LogReader* log);
    // An operator was told this outcome of a command that was made when truth() stood at `since`.
    void answered(const control::Command& command, Index since, const control::Outcome& outcome);
    // A replica starts: with the members that its log has committed.
    void starts(NodeId node, GroupId group, const raft::Raft& raft);
    // A node begins to free its replica.
    void erases(NodeId node, GroupId set);
    // The same for a replica that stays, and is to be refilled.
    void makes_room(NodeId node, GroupId set);
    [[nodiscard]] bool has_made_room(NodeId node, GroupId set) const {
        return refilled_.contains({node, set});
    }
    // A data directory takes no program below this level any more.
    void marked(NodeId node, std::uint32_t level) { marks_[node] = level; }

    ControlTotals totals;

private:
    struct Applied {
        std::string command;
        control::Outcome outcome;
        control::Model model;
    };
    void apply(const raft::Entry& entry);
    void check_nodes(const control::Model& before);
    [[nodiscard]] bool record_is_ahead(GroupId group);
    void check_records();
    void check_level(const control::Model& before);
    void check_change(GroupId group, const raft::Configuration& next);
    void check_voters(GroupId group, const raft::Configuration& members);

    World& world_;
    ClusterChecker& logs_;
    control::Machine machine_;
    std::deque<Applied> applied_{1};  // by index
    std::set<NodeId> removed_;
    // The replicas that have made room, with how far their set had come by then.
    std::map<std::pair<NodeId, GroupId>, Index> refilled_;
    std::map<NodeId, std::uint32_t> marks_;
    std::size_t voters_min_ = 0;  // that an operator has ever left room for
};

}  // namespace causeway::sim
