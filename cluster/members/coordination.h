// What the leader of the control group does about the cluster, from what the nodes report: it
// records who holds what, brings replicas where placement wants them, one safe step at a time, and
// spreads leaderships. Nothing here is remembered but for how long all has been calm: another
// leader goes on from the same reports.
//
// Pure: time and reports are given.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cluster/control/command.h"
#include "cluster/members/report.h"
#include "cluster/placement/place.h"
#include "core/base/time.h"

namespace causeway::node {

// The newest of each node that answered a moment ago.
using Reports = std::map<NodeId, NodeReport>;

// A step for a group's leader. It is void when the leader, its term or the configuration is another
// one by then.
struct Order {
    NodeId leader;
    Term term;
    Index configuration_at;
    placement::Step step;
    bool operator==(const Order&) const = default;
};
std::string encode(const Order& order);
std::optional<Order> decode_order(std::string_view bytes);

// What the group's leader reports: of two that say so the one of the later term; null: nobody does.
const GroupReport* leading(const Reports& reports, GroupId group);

// What a node reports of its replica of the group; null: it is silent, or has none.
const GroupReport* replica_of(const Reports& reports, NodeId node, GroupId group);

// By the leader's `report`, the member is heard and close to the leader's end.
bool is_fit(const GroupReport& report, NodeId id);

// How far every one of `members` has applied the group's log: none of them asks for these entries
// again. 0 while one does not report.
Index applied_by_all(const Reports& reports, GroupId group, const raft::Configuration& members);

// Every group of the model as placement wants to see it; alive is who reports and is heard by the
// group's leader too.
std::vector<placement::GroupStatus> statuses_of(const control::Model& model,
                                                const Reports& reports);

// The configuration `step` leads to; nullopt: it does not fit, or after it no majority of the
// voters would be alive and close to the leader's end. `report`: the group's leader's own, of now.
std::optional<raft::Configuration> configuration_after(const GroupReport& report,
                                                       const placement::Step& step);

// Configurations that were committed and that the control group has not been told of.
std::vector<control::SetMembers> to_record(const control::Model& model, const Reports& reports);

// Zones that nodes report and that the control group does not have. No replica moves meanwhile.
std::vector<control::SetZone> zones_to_record(const control::Model& model, const Reports& reports);

// Replicas towards placement. At most two groups take new ones at a time: they cost a copy. A
// mirror does not wait for them.
std::vector<Order> steps(const control::Model& model, const Reports& reports);

// A leader without room refuses the publishes of all nodes, and one that leaves will soon be gone.
// So each group that has such a leader, and a majority of voters that are neither, goes to the one
// of those that leads least. A node with a `slow` disk comes last.
std::vector<Order> off_unfit_leaders(const control::Model& model, const Reports& reports,
                                     const std::set<NodeId>& slow = {});

// How leaderships are spread. A transfer costs its set some tens of milliseconds, so nothing is
// done for a small difference in number or load, and nothing before all has been calm for a while.
// After a split they are spread at once, and by number, since loads take a while to be measured.
class Balance {
public:
    // `calm_ms` 0: leaders stay where they are.
    explicit Balance(MonoMs calm_ms) : calm_ms_(calm_ms) {}
    // Effect: says which leadership moves, if any; then none for calm_ms. None moves to a node with
    // a `slow` disk, or needs such a node's vote: the set would stand still for several fsyncs.
    std::optional<Order> next(const control::Model& model, const Reports& reports, MonoMs now,
                              const std::set<NodeId>& slow = {});

private:
    MonoMs calm_ms_;
    MonoMs calm_since_ = 0;  // 0: it is not calm
    bool grown_ = false;     // a set has split, and the leaders have not been even since
    std::map<GroupId, std::pair<NodeId, Term>> leaders_;
};

}  // namespace causeway::node
