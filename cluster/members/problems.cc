#include "cluster/members/problems.h"

#include <algorithm>
#include <set>

#include "core/raft/quorum.h"

namespace causeway::node {
namespace {

using Problems = std::vector<std::string>;

std::string seconds_text(MonoMs ms) { return std::to_string(ms / 1000) + " s"; }

// Returns for how long a node's replica of the group has been stuck, by that node's own report.
MonoMs stuck_ms_of(const ClusterView& view, NodeId id, GroupId group) {
    const GroupReport* own = replica_of(view.reports, id, group);
    return own == nullptr || own->applied >= own->commit ? 0 : own->delay.stuck_ms;
}

void add_group_problems(const ClusterView& view, const GroupReport& leader, Problems& lines) {
    const std::string group = group_text(leader.group);
    const bool stuck = leader.delay.stuck_ms >= kTroubleMs;
    if (stuck) {
        lines.push_back(group + " has completed nothing for " +
                        seconds_text(leader.delay.stuck_ms) +
                        " although entries wait: look at the disks of its nodes");
    }
    for (const MemberReport& member : leader.members) {
        const std::string replica = group + ": the replica of " + name_of(view, member.id);
        const MonoMs stuck_ms = stuck_ms_of(view, member.id, leader.group);
        if (!member.heard) {
            lines.push_back(replica + " is not there");
        } else if (stays_behind(leader, member)) {
            lines.push_back(replica + " has been behind for " + seconds_text(member.behind_ms) +
                            ": if it was away, let it catch up; else look at its disk and its log");
        } else if (stuck && member.match < leader.last) {
            lines.push_back(replica + " confirms none of the entries that wait");
        } else if (stuck_ms >= kTroubleMs && !member.refilled) {
            lines.push_back(replica + " has applied nothing for " + seconds_text(stuck_ms) +
                            ": look at its disk and its log");
        }
    }
}

bool lacks_majority(const ClusterView& view, const control::Members& members) {
    // The voters of a new cluster are not recorded at once, and are all its nodes until then.
    if (members.voters.empty()) {
        return !raft::is_majority(view.reports.size(), view.model.nodes.size());
    }
    const auto answer = std::count_if(members.voters.begin(), members.voters.end(),
                                      [&view](NodeId id) { return view.reports.contains(id); });
    return !raft::is_majority(static_cast<std::size_t>(answer), members.voters.size());
}

}  // namespace

std::string name_of(const control::Model& model, NodeId id) {
    const auto found = model.nodes.find(id);
    return found == model.nodes.end() ? "node " + std::to_string(id.value()) : found->second.name;
}

std::string name_of(const ClusterView& view, NodeId id) { return name_of(view.model, id); }

std::string group_text(GroupId group) {
    return group == control::kControlGroup ? "the control group"
                                           : "set " + std::to_string(group.value());
}

std::vector<std::string> problems_of(const ClusterView& view) {
    Problems lines;
    if (!view.founding.empty()) {
        lines.push_back(view.founding);
    }
    for (const auto& [id, node] : view.model.nodes) {
        const auto report = view.reports.find(id);
        if (report == view.reports.end()) {
            lines.push_back(node.name + " does not answer; it is looked for at " + node.address);
        } else if (report->second.disk_low) {
            lines.push_back(node.name +
                            " is low on disk space, so the sets it leads refuse publishes: free "
                            "space on the file system of its node.data_dir");
        }
    }
    bool majority_lost = false;
    for (const auto& [group, members] : view.model.groups) {
        if (control::is_mirror(view.model, group)) {
            continue;  // No client depends on a mirror, and growth reports what it waits for.
        }
        if (const GroupReport* leader = leading(view.reports, group)) {
            add_group_problems(view, *leader, lines);
            continue;
        }
        lines.push_back(group_text(group) + " has no leader that answers");
        majority_lost = majority_lost || lacks_majority(view, members);
    }
    if (majority_lost) {
        lines.emplace_back(
            "a majority of the voters does not answer: bring those nodes back with their volumes; "
            "only if those are gone for good, go on from the survivors with `causeway cluster "
            "recover`");
    }
    return lines;
}

placement::FailureTolerance survival_of(const ClusterView& view) {
    std::set<NodeId> alive;
    for (const auto& [id, report] : view.reports) {
        alive.insert(id);
    }
    return placement::failure_tolerance_of(view.model, alive);
}

std::string why_cannot_lead(const ClusterView& view, GroupId group, NodeId id) {
    const GroupReport* own = replica_of(view.reports, id, group);
    if (own == nullptr) {
        return view.reports.contains(id) ? "it has no replica yet" : "it does not answer";
    }
    const NodeReport& node = view.reports.at(id);
    if (node.leaving) {
        return "it is about to stop";
    }
    if (node.disk_low) {
        return "it is low on disk space: free some";
    }
    if (group != control::kControlGroup && node.rules_active != view.model.active_rules) {
        return "it does not run the cluster's version of the rules: its log says why";
    }
    if (node.log_stalls) {
        return "its log has waited for the disk for over a second";
    }
    if (own->applied.value() + kCaughtUpEntries < own->commit.value() ||
        stuck_ms_of(view, id, group) >= 1'000) {
        return "it applies entries late: let it catch up, or look at its disk and its load";
    }
    return placement::may_hold(view.model, id) ? "" : "it is being drained";
}

}  // namespace causeway::node
