#include "test/sim/cluster/settled.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

std::string misplaced(const control::Model& truth, ClusterChecker& logs) {
    std::map<NodeId, std::size_t> load;
    for (const auto& [id, node] : truth.nodes) {
        if (node.roles.core && !node.draining) {
            load[id] = 0;
        }
    }
    for (const auto& [group, recorded] : truth.groups) {
        const raft::Configuration& members = logs.members(group);
        if (!members.learners.empty() ||
            members.voters.size() != std::min<std::size_t>(truth.voters_per_set, load.size())) {
            return absl::StrCat("set ", group.value(), " has too many or too few replicas");
        }
        if (!std::ranges::equal(recorded.voters, members.voters) || !recorded.learners.empty()) {
            return absl::StrCat("the members of set ", group.value(), " are not recorded");
        }
        for (const NodeId id : members.voters) {
            if (!load.contains(id)) {
                return absl::StrCat("node ", id.value(), " still holds set ", group.value());
            }
            ++load[id];
        }
    }
    const auto [least, most] = std::minmax_element(
        load.begin(), load.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
    return most->second > least->second + 1 ? "the replicas are not spread evenly" : "";
}

std::string describe(const replica::Replica& replica) {
    std::string text;
    const raft::Status status = replica.status();
    absl::StrAppend(&text, "\n    set ", replica.group().value(), " term ", status.term.value(),
                    " compacted ", status.compacted.value(), " applied ", status.applied.value(),
                    " commit ", status.commit.value(), " durable ", status.durable.value(),
                    " last ", status.last.value(), replica.lacks_time() ? " lacks time" : "",
                    " voters");
    for (const NodeId voter : status.configuration.voters) {
        absl::StrAppend(&text, " ", voter.value());
    }
    for (const raft::PeerStatus& peer : status.peers) {
        absl::StrAppend(&text, " (", peer.id.value(), ": state ", static_cast<int>(peer.state),
                        " match ", peer.match.value(), ")");
    }
    return text;
}

std::string describe(const state::Machine& machine) {
    const state::Statistics statistics = machine.statistics();
    std::string text = absl::StrCat("; ", statistics.inbox_messages, " in inboxes");
    for (const state::PeerStatus& peer : statistics.peers) {
        absl::StrAppend(&text, ", ", peer.messages, " for set ", peer.set.value());
    }
    for (const QueueStatus& queue : statistics.queues) {
        if (queue.messages != 0) {
            absl::StrAppend(&text, "; ", queue.messages, " in the queue ", queue.name, ", ",
                            queue.leased, " leased, at time ", machine.time());
        }
    }
    if (const SplitStatus split = machine.split(); split.stage != SplitStage::kSettled) {
        absl::StrAppend(&text, "; stage ", static_cast<int>(split.stage), " of the split for ",
                        split.child.value(), ", followed ", split.followed.value());
    }
    return text;
}

}  // namespace

std::string missing_link(const Surroundings& around, const Faults::Nodes& nodes) {
    const auto& members = around.control_check.truth().nodes;
    for (const SimNode* from : nodes) {
        for (const SimNode* to : nodes) {
            const bool due =
                members.empty() || (members.contains(from->id()) && members.contains(to->id()));
            if (due && from != to && !around.network.is_open(from->id(), to->id())) {
                return absl::StrCat("node ", from->id().value(), " has no link to node ",
                                    to->id().value());
            }
        }
    }
    return "";
}

std::string unsettled(const Surroundings& around, const Faults::Nodes& nodes) {
    const control::Model& truth = around.control_check.truth();
    if (truth.level != kLevel) {
        return "the level does not rise";
    }
    for (SimNode* node : nodes) {
        if (!node->alive() || node->model().applied != truth.applied ||
            node->rules_active() != truth.active_rules) {
            return absl::StrCat("node ", node->id().value(), " does not have the newest state");
        }
        for (const node::SetReplica* group : node->sets()) {
            const GroupId set = group->id();
            if (!truth.groups.contains(set) || !around.checker.members(set).has_voter(node->id())) {
                return absl::StrCat("node ", node->id().value(), " keeps set ", set.value());
            }
            if (group->level() != kLevel) {
                return absl::StrCat("set ", set.value(), " does not follow the level");
            }
        }
    }
    return misplaced(truth, around.checker);
}

std::string not_returned(const Surroundings& around, const Faults::Nodes& nodes) {
    for (const GroupId set : around.sets()) {
        Index compacted;
        for (SimNode* node : nodes) {
            const replica::Replica* replica = node->replica_of(set);
            compacted = std::max(compacted, replica ? replica->raft().log().compacted() : Index{});
        }
        for (SimNode* node : nodes) {
            const replica::Replica* replica = node->replica_of(set);
            const auto receives = [set](const node::SetReplica* held) {
                return held->id() == set && held->snapshots().is_receiving();
            };
            if (around.checker.members(set).has_voter(node->id()) &&
                (replica == nullptr || replica->applied() < compacted ||
                 std::ranges::any_of(node->sets(), receives))) {
                return absl::StrCat("node ", node->id().value(), " does not get set ", set.value());
            }
        }
    }
    return "";
}

std::string shut_brake(const Faults::Nodes& nodes) {
    for (SimNode* node : nodes) {
        if (!node->alive()) {
            continue;
        }
        const node::Streams& streams = node->gateway()->streams();
        if (std::ranges::any_of(node->sets(),
                                [](node::SetReplica* set) {
                                    return set->serving() &&
                                           set->leadership()->peer_channels.braked();
                                }) ||
            std::ranges::any_of(streams.sets(),
                                [&](GroupId set) { return streams.is_braked(set); })) {
            return absl::StrCat("node ", node->id().value(), " still brakes publishers");
        }
    }
    return "";
}

// Low disks may drop, but no run has them meet a limit at which they would.
std::string eviction(const Faults::Nodes& nodes, bool purge) {
    for (SimNode* node : nodes) {
        if (!node->alive()) {
            continue;
        }
        for (const node::SetReplica* set : node->sets()) {
            const state::Counters counted = node->machine(set->id()).statistics().counters;
            for (const auto& [count, what] :
                 {std::pair(counted.peer.evicted, "items for other sets"),
                  std::pair(counted.inbox.evicted, "messages of inboxes"),
                  std::pair(counted.retained_evicted, "retained messages"),
                  std::pair(counted.events_dropped, "events"),
                  std::pair(purge ? 0 : counted.queue.evicted, "messages for queues"),
                  std::pair(counted.sink_evicted, "deliveries to sinks")}) {
                if (count != 0) {
                    return absl::StrCat("set ", set->id().value(), " has dropped ", count, " ",
                                        what);
                }
            }
        }
    }
    return "";
}

std::string describe_replicas(const Surroundings& around, const Faults::Nodes& nodes) {
    std::string text;
    for (SimNode* node : nodes) {
        absl::StrAppend(&text, "\n  node ", node->id().value(), " knows the control state at ",
                        node->alive() ? node->model().applied.value() : 0);
        for (const GroupId set : around.groups()) {
            const replica::Replica* replica = node->replica_of(set);
            if (replica == nullptr) {
                continue;
            }
            text += describe(*replica);
            text += set ? describe(node->machine(set)) : "";
        }
    }
    return text;
}

}  // namespace causeway::sim
