#include "cluster/backup/backup_taker.h"

#include <algorithm>
#include <utility>

namespace causeway::node {
namespace {

constexpr MonoMs kCutStepMs = 5'000;
constexpr MonoMs kCutReadMs = 30'000;
constexpr MonoMs kCutTouchMs = 5'000;

CutRequest step_of(const Cut& cut, CutStep step) {
    CutRequest request;
    request.step = step;
    request.id = cut.id;
    return request;
}

NodeId holder_of(const Cut& cut, const std::string& part) {
    for (const CutSet& set : cut.sets) {
        if (part_of(set) == part) {
            return NodeId(set.node);
        }
    }
    const auto file = std::find_if(cut.files.begin(), cut.files.end(),
                                   [&part](const CutFile& one) { return one.name == part; });
    return file == cut.files.end() ? NodeId{} : NodeId(file->node);
}

}  // namespace

bool led_throughout(const CutSet& set, const Reports& reports) {
    const auto agrees = [&](std::uint64_t voter) {
        const auto report = reports.find(NodeId(voter));
        return report != reports.end() &&
               std::any_of(report->second.groups.begin(), report->second.groups.end(),
                           [&set](const GroupReport& group) {
                               return group.group.value() == set.set &&
                                      group.term.value() <= set.term;
                           });
    };
    return 2 * std::count_if(set.voters.begin(), set.voters.end(), agrees) > std::ssize(set.voters);
}

void BackupTaker::take(CutRequest request, CutAnswered answered) {
    std::erase_if(taken_, [now = core_.clock().mono_ms()](const auto& one) {
        return now - one.second->used_at >= kCutIdleMs;
    });
    if (request.step == CutStep::kOpen) {
        open(request, std::move(answered));
        return;
    }
    const auto found = taken_.find(request.id);
    if (found == taken_.end()) {
        answered(
            fail("this node knows no such backup: it was begun at another node, this one was "
                 "restarted, or nothing was read for " +
                 std::to_string(kCutIdleMs / 1000) + " s"));
        return;
    }
    const Shared taking = found->second;
    if (request.step == CutStep::kRead) {
        read(taking, request, std::move(answered));
        return;
    }
    taken_.erase(found);
    for (const CutSet& set : taking->cut.sets) {
        request.indexes.resize(set.set);
        request.indexes.push_back(set.index);
    }
    // Who does not hear of it gives the cut up as idle, and has no log for the next increment.
    ask_each(taking, taking->nodes, request,
             [answered = std::move(answered)]() mutable { answered(std::string()); });
}

void BackupTaker::open(const CutRequest& request, CutAnswered answered) {
    if (control_.model().cluster_id.empty()) {
        answered(fail("the control group has no leader"));
        return;
    }
    if (!control::serves(control_.model().campus)) {
        answered(fail(std::string(control::text_of(control::Code::kStandby))));
        return;
    }
    std::set<NodeId> leaders;
    for (const GroupId set : control_.model().slots.sets()) {
        const LeaderIs leader = core_.leader_of(set);
        if (!leader.node || !core_.hears(leader.node)) {
            answered(fail("set " + std::to_string(set.value()) + " has no leader"));
            return;
        }
        leaders.insert(leader.node);
    }
    auto taking = std::make_shared<Taking>();
    taking->answered = std::move(answered);
    taking->cut.id = request.id;
    taking->cut.cluster = control_.model().cluster_id;
    const auto& nodes = control_.model().nodes;
    if (std::ranges::all_of(nodes,
                            [this](const auto& one) { return control_.links_to(one.first); })) {
        open_on(taking, request, leaders, {});
        return;
    }
    control_.view([this, taking, request, leaders](const ClusterView& view) {
        open_on(taking, request, leaders, view.reports);
    });
}

// `reports` say which of the nodes without a link to this one are there.
void BackupTaker::open_on(const Shared& taking, const CutRequest& request,
                          const std::set<NodeId>& leaders, const Reports& reports) {
    for (const auto& [id, node] : control_.model().nodes) {
        if (core_.hears(id) || (!control_.links_to(id) && reports.contains(id))) {
            taking->nodes.insert(id);
        } else {
            taking->cut.missing_nodes.push_back(node.name);
        }
    }
    ask_each(taking, taking->nodes, request, [this, taking, leaders] {
        if (!gave_up(taking)) {
            hold(taking, leaders);
        }
    });
}

// When the last leader has answered, all stand still: that is the instant of the cut.
void BackupTaker::hold(const Shared& taking, const std::set<NodeId>& leaders) {
    taking->cut.at_ms = core_.clock().wall_ms();
    taking->used_at = core_.clock().mono_ms();
    ask_each(taking, leaders, step_of(taking->cut, CutStep::kHold), [this, taking] {
        ask_each(taking, taking->nodes, step_of(taking->cut, CutStep::kRelease), [this, taking] {
            taking->cut.held_ms = core_.clock().mono_ms() - taking->used_at;
            if (!gave_up(taking)) {
                control_.view([this, taking](const ClusterView& view) { confirm(taking, view); });
            }
        });
    });
}

void BackupTaker::confirm(const Shared& taking, const ClusterView& view) {
    Cut& cut = taking->cut;
    std::sort(cut.sets.begin(), cut.sets.end(),
              [](const CutSet& a, const CutSet& b) { return a.set < b.set; });
    std::sort(cut.files.begin(), cut.files.end(),
              [](const CutFile& a, const CutFile& b) { return a.name < b.name; });
    // A child may be in the cut before the control group has heard that it has its slots.
    std::set<std::uint64_t> wanted{control::kControlGroup.value()};
    for (const GroupId set : view.model.slots.sets()) {
        wanted.insert(set.value());
    }
    for (const CutSet& set : cut.sets) {
        wanted.insert(set.set);
    }
    for (const std::uint64_t set : wanted) {
        const CutSet* taken = find_set(cut, set);
        if (taking->fault.empty() && (taken == nullptr || !led_throughout(*taken, view.reports))) {
            taking->fault = "set " + std::to_string(set) + " has no leader that a majority follows";
        }
    }
    if (const auto sound = check_sets(cut.sets); !sound && taking->fault.empty()) {
        taking->fault = sound.error().message;
    }
    if (!gave_up(taking)) {
        taken_[cut.id] = taking;
        std::exchange(taking->answered, nullptr)(encode(cut));
    }
}

bool BackupTaker::gave_up(const Shared& taking) {
    if (taking->fault.empty()) {
        return false;
    }
    ask_each(taking, taking->nodes, step_of(taking->cut, CutStep::kEnd), [] {});
    std::exchange(taking->answered, nullptr)(fail(taking->fault));
    return true;
}

void BackupTaker::read(const Shared& taking, const CutRequest& request, CutAnswered answered) {
    taking->used_at = core_.clock().mono_ms();
    if (taking->used_at - taking->touched_at >= kCutTouchMs) {  // for those whose turn is to come
        taking->touched_at = taking->used_at;
        ask_each(taking, taking->nodes, step_of(taking->cut, CutStep::kTouch), [] {});
    }
    if (const NodeId holder = holder_of(taking->cut, request.part)) {
        ask(holder, request, std::move(answered));
    } else {
        answered(fail("the backup has no such part"));
    }
}

void BackupTaker::ask(NodeId node, const CutRequest& request, CutAnswered answered) {
    const auto& nodes = control_.model().nodes;
    std::string name = nodes.contains(node) ? nodes.at(node).name : std::to_string(node.value());
    CutAnswered named = [name = std::move(name),
                         answered = std::move(answered)](Result<std::string> answer) mutable {
        answered(answer ? std::move(answer) : fail("node " + name + ": " + answer.error().message));
    };
    if (node == core_.options().self) {
        source_.take(request, std::move(named));
        return;
    }
    if (!core_.hears(control_.way_to(node))) {
        named(fail("it does not answer"));
        return;
    }
    control_.calls().call(
        node, std::string(kBackupMethod), encode(request),
        request.step == CutStep::kRead ? kCutReadMs : kCutStepMs,
        [named = std::move(named)](bool ok, std::string_view body) mutable {
            if (ok) {
                named(std::string(body));
            } else if (body.starts_with("no such method")) {
                named(fail("its program is too old for backups: upgrade it first"));
            } else {
                named(fail(std::string(body.empty() ? "it does not answer" : body)));
            }
        });
}

void BackupTaker::ask_each(const Shared& taking, const std::set<NodeId>& nodes,
                           const CutRequest& request, absl::AnyInvocable<void()> then) {
    auto waiting =
        std::make_shared<std::pair<std::size_t, decltype(then)>>(nodes.size() + 1, std::move(then));
    const auto heard = [taking, waiting](const Result<std::string>& answer) {
        Cut share;
        if ((!answer || !decode(*answer, share)) && taking->fault.empty()) {
            taking->fault = answer ? "the answer of a node is malformed" : answer.error().message;
        }
        Cut& cut = taking->cut;
        cut.sets.insert(cut.sets.end(), share.sets.begin(), share.sets.end());
        cut.files.insert(cut.files.end(), share.files.begin(), share.files.end());
        if (--waiting->first == 0) {
            waiting->second();
        }
    };
    for (const NodeId node : nodes) {
        ask(node, request, heard);
    }
    heard(std::string());
}

}  // namespace causeway::node
