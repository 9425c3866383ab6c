#include "test/sim/cluster/control_check.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

std::string ids_text(const raft::NodeIds& ids) {
    std::string text;
    for (const NodeId id : ids) {
        absl::StrAppend(&text, " ", id.value());
    }
    return text;
}

std::size_t holders_in(const control::Model& model) {
    return static_cast<std::size_t>(std::count_if(
        model.nodes.begin(), model.nodes.end(),
        [](const auto& node) { return node.second.roles.core && !node.second.draining; }));
}

}  // namespace

ControlCheck::ControlCheck(World& world, ClusterChecker& logs) : world_(world), logs_(logs) {
    logs_.on_configuration = [this](GroupId group, const raft::Configuration& next) {
        check_change(group, next);
    };
}

void ControlCheck::knows(NodeId node, const control::Model& model, const raft::LogReader* log) {
    while (log != nullptr && truth().applied < model.applied) {
        std::vector<raft::Entry> next;
        log->entries(truth().applied.next(), 1, next);
        if (next.empty()) {
            break;
        }
        logs_.applying(node, control::kControlGroup, next.front());
        apply(next.front());
    }
    if (truth().applied < model.applied || applied_[model.applied.value()].model != model) {
        world_.fail(absl::StrCat("INV-control-state: node ", node.value(), " has another at ",
                                 model.applied.value(), " than the committed entries give"));
    }
}

void ControlCheck::apply(const raft::Entry& entry) {
    const control::Model& before = applied_.back().model;
    Applied& applied = applied_.emplace_back();
    if (entry.kind == raft::EntryKind::kCommand) {
        applied.command = entry.payload.view();
        applied.outcome = machine_.apply(entry.index, applied.command);
    } else {
        machine_.advance(entry.index);
    }
    applied.model = truth();
    if (before.cluster_id.empty()) {
        voters_min_ = truth().voters_per_set;
        return;
    }
    if (holders_in(truth()) < holders_in(before)) {
        ++totals.drains;
        voters_min_ = std::min(voters_min_, holders_in(truth()));
    }
    if (truth().active_rules != before.active_rules) {
        ++totals.rule_versions;
        world_.note(absl::StrCat("rules ", truth().active_rules, " are active"));
    }
    check_nodes(before);
    check_records();
    check_level(before);
}

void ControlCheck::check_nodes(const control::Model& before) {
    for (const auto& [id, node] : truth().nodes) {
        const auto known = before.nodes.find(id);
        if (known == before.nodes.end()) {
            ++totals.joins;
            world_.note(absl::StrCat("node ", id.value(), " is a member"));
        }
        if (known == before.nodes.end() ? removed_.contains(id) : known->second.uuid != node.uuid) {
            world_.fail(absl::StrCat("INV-node-number: ", id.value(), " is given again"));
        }
    }
    for (const auto& [id, node] : before.nodes) {
        if (!truth().nodes.contains(id)) {
            ++totals.removals;
            removed_.insert(id);
            world_.note(absl::StrCat("node ", id.value(), " is removed"));
        }
    }
}

void ControlCheck::check_records() {
    for (const auto& [group, recorded] : truth().groups) {
        check_voters(group, logs_.members(group));
        const auto& all = logs_.configurations(group);
        const raft::Configuration& then = std::prev(all.upper_bound(recorded.at))->second;
        if (!recorded.voters.empty() && !record_is_ahead(group) &&
            !(std::ranges::equal(recorded.voters, then.voters) &&
              std::ranges::equal(recorded.learners, then.learners))) {
            world_.fail(absl::StrCat("INV-true-members: the record of set ", group.value(),
                                     " is not what its log had at ", recorded.at.value()));
        }
    }
}

// A leader may report what its followers have committed before anybody has applied it.
bool ControlCheck::record_is_ahead(GroupId group) {
    const auto recorded = truth().groups.find(group);
    return recorded != truth().groups.end() && recorded->second.at > logs_.applied_end(group);
}

void ControlCheck::erases(NodeId node, GroupId set) {
    ++totals.replicas_erased;
    world_.note(absl::StrCat("node ", node.value(), " erases set ", set.value()));
    if (!control::is_abandoned(truth(), set) && !record_is_ahead(set) &&
        logs_.members(set).has_voter(node)) {
        world_.fail(absl::StrCat("INV-copies-kept: node ", node.value(), " erases set ",
                                 set.value(), ", in which it votes"));
    }
}

// A voter may have been removed since the leader spoke, so half of them are enough here.
void ControlCheck::makes_room(NodeId node, GroupId set) {
    ++totals.replicas_erased_for_room;
    world_.note(absl::StrCat("node ", node.value(), " makes room in set ", set.value()));
    refilled_[{node, set}] = logs_.applied_end(set);
    const auto& voters = logs_.members(set).voters;
    const auto further = std::ranges::count_if(voters, [&](NodeId voter) {
        return voter != node && logs_.durable_end(voter, set) > logs_.durable_end(node, set);
    });
    if (2 * further < std::ssize(voters)) {
        world_.fail(absl::StrCat("INV-copies-kept: node ", node.value(), " erases set ",
                                 set.value(), ", which no majority holds without it"));
    }
}

void ControlCheck::check_voters(GroupId group, const raft::Configuration& members) {
    if (record_is_ahead(group)) {
        return;
    }
    for (const NodeId id : members.voters) {
        if (removed_.contains(id)) {
            world_.fail(absl::StrCat("INV-voters-are-members: node ", id.value(),
                                     " is removed and votes in set ", group.value()));
        }
    }
}

// Who joins has a program that knows the level, and marks its directory when it has started.
void ControlCheck::check_level(const control::Model& before) {
    if (truth().level == before.level) {
        return;
    }
    ++totals.level_rises;
    world_.note("the level rises");
    for (const NodeId id : logs_.founders().voters) {
        if (truth().nodes.contains(id) && marks_[id] < truth().level) {
            world_.fail(absl::StrCat("INV-marks-first: node ", id.value(),
                                     " would still start an older program"));
        }
    }
}

void ControlCheck::check_change(GroupId group, const raft::Configuration& next) {
    const auto& [since, before] = *logs_.configurations(group).rbegin();
    world_.note(absl::StrCat("set ", group.value(), " has voters", ids_text(next.voters),
                             ", learners", ids_text(next.learners)));
    if (control::is_abandoned(truth(), group)) {
        return;  // Any node may have erased it.
    }
    check_voters(group, next);
    if (next.voters.size() < before.voters.size()) {
        ++totals.voters_removed;
        if (next.voters.size() < voters_min_) {
            world_.fail(absl::StrCat("INV-copies-kept: set ", group.value(), " is left with",
                                     ids_text(next.voters)));
        }
    }
    for (const NodeId id : next.voters) {
        if (before.has_voter(id)) {
            continue;
        }
        ++totals.voters_added;
        if (logs_.durable_end(id, group) < since) {
            world_.fail(absl::StrCat("INV-filled-first: node ", id.value(), " lacks entry ",
                                     since.value(), " of set ", group.value()));
        }
    }
}

void ControlCheck::answered(const control::Command& command, Index since,
                            const control::Outcome& outcome) {
    if (outcome.code == control::Code::kStillMember || outcome.code == control::Code::kUpgrading) {
        return;  // a node may say so by itself
    }
    const std::string bytes = control::encode(command);
    for (std::size_t index = since.value() + 1; index < applied_.size(); ++index) {
        if (applied_[index].command == bytes && applied_[index].outcome == outcome) {
            return;
        }
    }
    world_.fail(absl::StrCat("INV-answer-committed: no entry gave a command of kind ",
                             command.index(),
                             " the outcome: ", std::string(control::text_of(outcome.code))));
}

void ControlCheck::starts(NodeId node, GroupId group, const raft::Raft& raft) {
    const auto& [since, members] =
        *std::prev(logs_.configurations(group).upper_bound(raft.log().commit()));
    // No entry tells a new replica who the founders were.
    const bool untold = since == Index{} && raft.configuration().voters.empty();
    // One that has made room remembers the members that it last knew.
    const auto refilled = refilled_.find({node, group});
    const bool remembers = refilled != refilled_.end() && raft.log().commit() < refilled->second;
    if (!untold && !remembers && raft.log().commit() <= logs_.applied_end(group) &&
        raft.configuration() != members) {
        world_.fail(absl::StrCat("INV-true-members: node ", node.value(), " starts set ",
                                 group.value(), " with others than its log had at ",
                                 raft.log().commit().value()));
    }
}

}  // namespace causeway::sim
