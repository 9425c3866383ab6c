#include "test/sim/cluster/operator.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

namespace causeway::sim {

Operator::Operator(const Surroundings& around, Faults& faults, Faults::Nodes& nodes)
    : around_(around),
      world_(around.world),
      faults_(faults),
      nodes_(nodes),
      joins_left_(world_.random.below(3)) {
    for (const NodeId id : around_.checker.founders().voters) {
        faults_.add(make_node(id, absl::StrCat("n", id.value()), {true, true}));
    }
}

SimNode& Operator::make_node(NodeId id, std::string name, control::Roles roles) {
    return *machines_.emplace_back(std::make_unique<SimNode>(around_, id, std::move(name), roles));
}

void Operator::start() {
    for (int joins = around_.settings.covers ? 2 : 0; joins != 0; --joins) {
        applicants_.push_back(
            &make_node(NodeId{}, absl::StrCat("n", machines_.size() + 1), {true, true}));
    }
    for (SimNode* node : nodes_) {
        world_.after(world_.random.below(300 * kMs), [node] { node->start(); });
    }
    world_.after(500 * kMs, [this] { act(); });
}

std::string Operator::unfinished() const {
    if (drain_) {
        return absl::StrCat("the drain of node ", drain_->node->id().value(), " does not end");
    }
    if (grows()) {
        return "the sets do not split";
    }
    return applicants_.empty() ? "" : "a node is not let in";
}

void Operator::act() {
    world_.after(world_.delay(50 * kMs, kSecond), [this] { act(); });
    if (around_.campus != nullptr && truth().campus.role == control::CampusRole::kAlone) {
        return;  // The campuses are paired first.
    }
    if (!finishing_ && !waits) {
        begin_job();
    }
    if (around_.settings.splits != 0 && !waits) {
        ask_for_sets();
    }
    if (drain_) {
        go_on_draining(*drain_);
    }
    for (SimNode* applicant : applicants_) {
        ask_to_join(*applicant);
    }
}

void Operator::begin_job() {
    Random& random = world_.random;
    if (joins_left_ > 0 && random.chance(1, 5)) {
        --joins_left_;
        const control::Roles roles{true, random.chance(7, 8)};
        applicants_.push_back(&make_node(NodeId{}, absl::StrCat("n", machines_.size() + 1), roles));
    }
    if (!drain_ && random.chance(1, around_.settings.splits == 0 ? 8 : 20)) {
        begin_drain();
    }
    if (random.chance(1, 10)) {
        change_rules();
    }
    if (random.chance(1, 16)) {
        transfer();
    }
    // Simulated links go by numbers. But this makes every replica save its state, and compact.
    if (random.chance(1, 16)) {
        const NodeId moved = any_node().id();
        propose(control::UpdateNode{moved, absl::StrCat("elsewhere:", random.between(1, 9999))});
    }
}

void Operator::propose(const control::Command& command, Action done) {
    auto hear = [this, command, since = truth().applied,
                 done = std::move(done)](const node::Answer& answer) mutable {
        // A node may refuse by itself, and then names no outcome.
        if (answer.known && (answer.ok || answer.outcome.code != control::Code::kOk)) {
            ++totals.answers;
            around_.control_check.answered(command, since, answer.outcome);
        }
        if (answer.ok) {
            done();
        }
    };
    any_node().with_control(
        [this, command, hear = std::move(hear)](node::Control& control) mutable {
            control.propose(
                command, [this, hear = std::move(hear)](const node::Answer& answer) mutable {
                    world_.after(world_.delay(100, 3 * kMs),
                                 [answer, hear = std::move(hear)]() mutable { hear(answer); });
                });
        });
}

// --- joining -----------------------------------------------------------------------------------

void Operator::ask_to_join(SimNode& applicant) {
    any_node().on_join(
        applicant, [this, &applicant, since = truth().applied](const wire::Reply& reply) {
            if (!reply.ok || (!finishing_ && world_.random.chance(1, 5))) {  // or the reply is lost
                return;
            }
            world_.after(world_.delay(1 * kMs, 200 * kMs), [this, &applicant, since, reply] {
                const auto admission = node::decode_admission(reply.body);
                if (!admission) {
                    world_.fail("the answer to a join is malformed");
                    return;
                }
                around_.control_check.answered(applicant.application(), since,
                                               {control::Code::kOk, admission->id, 0});
                if (std::erase(applicants_, &applicant) != 0) {
                    applicant.admit(*admission);
                    faults_.add(applicant);
                    applicant.start();
                }
            });
        });
}

// --- draining, removing, repairing -------------------------------------------------------------

// Each group keeps a majority, and each node can tell an empty disk from the one before it.
bool Operator::survives_lost_disk() const {
    return !thinned_ && faults_.volumes_whole() &&
           std::all_of(nodes_.begin(), nodes_.end(),
                       [](const SimNode* node) { return node->remembers_cluster(); }) &&
           std::all_of(truth().groups.begin(), truth().groups.end(), [this](const auto& group) {
               // A mirror that is lost before it has its voters is given up.
               return (control::is_mirror(truth(), group.first)
                           ? truth().growth.split.voters.size()
                           : around_.checker.members(group.first).voters.size()) >= 3;
           });
}

void Operator::begin_drain() {
    const auto damaged = std::find_if(nodes_.begin(), nodes_.end(),
                                      [](const SimNode* node) { return node->damaged(); });
    SimNode& node = damaged == nodes_.end() ? any_node() : **damaged;
    const auto others = std::count_if(nodes_.begin(), nodes_.end(), [&](const SimNode* other) {
        return other != &node && other->application().node.roles.core &&
               !drained_.contains(other->id());
    });
    if (!truth().nodes.contains(node.id()) || others < (around_.settings.founders == 1 ? 1 : 2)) {
        return;
    }
    const bool lost = survives_lost_disk() && (node.damaged() || world_.random.chance(1, 3));
    if (!lost && others < 3 && world_.random.chance(2, 3)) {
        return;  // most add a node first
    }
    drained_.insert(node.id());
    thinned_ = thinned_ || others < 3;
    world_.note(absl::StrCat("node ", node.id().value(), " is to be drained"));
    if (!lost) {
        drain_ = Drain{&node, world_.random.chance(1, 3) ? Aim::kUndo : Aim::kRemove};
        return;
    }
    drain_ = Drain{&node, Aim::kRepair};
    node.give_up();
    std::erase(nodes_, &node);
    // The only founder would found another cluster.
    if (around_.settings.founders > 1 && around_.checker.founders().has_voter(node.id()) &&
        world_.random.chance(1, 2)) {
        node.start_emptied();
    }
}

void Operator::go_on_draining(Drain& drain) {
    const NodeId id = drain.node->id();
    const auto member = truth().nodes.find(id);
    if (member == truth().nodes.end()) {
        end_drain(drain);
    } else if (member->second.draining == drain.undoing) {
        propose(control::DrainNode{id, !drain.undoing});
    } else if (drain.undoing) {
        ++totals.drains_undone;
        drain_.reset();
    } else if (drain.aim == Aim::kUndo) {
        drain.undoing = finishing_ || world_.random.chance(1, 6);
    } else {
        propose(control::RemoveNode{id});  // it is for the cluster to refuse until that is safe
    }
}

// The node is removed. It may run for a while, and need not know.
void Operator::end_drain(Drain drain) {
    if (!finishing_ && world_.random.chance(1, 2)) {
        return;
    }
    drain_.reset();
    drain.node->give_up();
    std::erase(nodes_, drain.node);
    if (drain.aim == Aim::kRepair) {
        ++totals.repairs;
        const control::NewNode was = drain.node->application().node;
        applicants_.push_back(&make_node(NodeId{}, was.name, was.roles));
    }
}

// --- growing -----------------------------------------------------------------------------------

void Operator::ask_for_sets() {
    Random& random = world_.random;
    if (finishing_) {
        if (truth().sets < wanted_sets_ && !control::is_growing(truth())) {
            propose(control::Grow{wanted_sets_});
        }
        return;
    }
    if (random.chance(1, 150)) {
        propose(control::RaiseVoters{5}, [this] { ++totals.voters_raised; });
    }
    if (random.chance(1, 100)) {
        cancel_growth();
    }
    // It also asks twice, for too few sets, and during an upgrade.
    const std::uint32_t most = around_.settings.sets + around_.settings.splits;
    if (!random.chance(1, truth().sets == most || control::is_growing(truth()) ? 15
                          : truth().growth.last_child                          ? 1
                                                                               : 3)) {
        return;
    }
    control::Grow grow;
    const auto more = static_cast<std::uint32_t>(random.between(1, 2));
    grow.sets = random.chance(1, 20) ? 1 : std::min(most, truth().sets + more);
    grow.bytes_per_s = random.chance(1, 4) ? random.between(100'000, 1'000'000) : 0;
    grow.hot = random.chance(1, 2) ? around_.sets().back() : GroupId();  // as the hub itself asks
    propose(grow);
}

void Operator::cancel_growth() {
    if (!finishing_) {
        propose(control::CancelGrowth{}, [this] { ++totals.growths_cancelled; });
    }
}

// --- rules and leaders -------------------------------------------------------------------------

void Operator::change_rules() {
    const std::uint64_t newest = truth().rules.empty() ? 0 : truth().rules.back().version;
    if (newest > 1 && world_.random.chance(1, 3)) {
        propose(control::ActivateRules{1 + world_.random.below(newest)});
        return;
    }
    control::PutRules put;
    put.rules.version = newest + 1;
    put.rules.files.push_back({"rules", absl::StrCat(world_.now())});
    propose(put, [this, newest] { propose(control::ActivateRules{newest + 1}); });
}

void Operator::transfer() {
    const GroupId group = world_.any_of(around_.groups());
    const NodeId to = any_node().id();
    any_node().with_control([this, group, to](node::Control& control) {
        control.transfer(group, to, [this](const node::Answer& answer) {
            totals.transfers += answer.ok ? 1 : 0;
        });
    });
}

}  // namespace causeway::sim
