#include "cluster/backup/backup_taker.h"

#include <algorithm>
#include <utility>

namespace causeway::node {
namespace {

constexpr MonoMs kCutStepTimeoutMs = 5'000;
constexpr MonoMs kCutReadTimeoutMs = 30'000;
constexpr MonoMs kCutKeepAliveMs = 5'000;

CutRequest request_for(const BackupCut& cut, CutRequestKind kind) {
    CutRequest request;
    request.kind = kind;
    request.cut_id = cut.id;
    return request;
}

NodeId node_with_part(const BackupCut& cut, const std::string& part) {
    for (const SetInBackupCut& set : cut.sets) {
        if (part_name_of(set) == part) {
            return NodeId(set.leader_node);
        }
    }
    const auto file = std::ranges::find(cut.files, part, &NodeFileInCut::name);
    return file == cut.files.end() ? NodeId{} : NodeId(file->node);
}

}  // namespace

bool kept_leadership(const SetInBackupCut& set, const Reports& reports) {
    const auto agrees = [&](std::uint64_t voter) {
        const auto report = reports.find(NodeId(voter));
        return report != reports.end() &&
               std::ranges::any_of(report->second.groups, [&set](const GroupReport& group) {
                   return group.group.value() == set.set && group.term.value() <= set.term;
               });
    };
    return 2 * std::ranges::count_if(set.voters, agrees) > std::ssize(set.voters);
}

void BackupTaker::handle_request(CutRequest request, CutReplyCallback answered) {
    std::erase_if(open_cuts_, [now = core_.clock().mono_ms()](const auto& one) {
        return now - one.second->last_used_at >= kCutIdleTimeoutMs;
    });
    if (request.kind == CutRequestKind::kOpen) {
        begin_cut(request, std::move(answered));
        return;
    }
    const auto found = open_cuts_.find(request.cut_id);
    if (found == open_cuts_.end()) {
        answered(
            fail("this node knows no such backup: it was begun at another node, this one was "
                 "restarted, or nothing was read for " +
                 std::to_string(kCutIdleTimeoutMs / 1000) + " s"));
        return;
    }
    const AttemptPtr attempt = found->second;
    if (request.kind == CutRequestKind::kRead) {
        read_piece(attempt, request, std::move(answered));
        return;
    }
    open_cuts_.erase(found);
    for (const SetInBackupCut& set : attempt->cut.sets) {
        request.last_index_by_set.resize(set.set);
        request.last_index_by_set.push_back(set.index);
    }
    // A node that misses this request drops the cut as idle, and keeps no log for the next backup.
    call_nodes(attempt, attempt->nodes, request,
               [answered = std::move(answered)]() mutable { answered(std::string()); });
}

void BackupTaker::begin_cut(const CutRequest& request, CutReplyCallback answered) {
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
        const LeaderOfSet leader = core_.leader_of(set);
        if (!leader.node || !core_.hears(leader.node)) {
            answered(fail("set " + std::to_string(set.value()) + " has no leader"));
            return;
        }
        leaders.insert(leader.node);
    }
    auto attempt = std::make_shared<CutAttempt>();
    attempt->answered = std::move(answered);
    attempt->cut.id = request.cut_id;
    attempt->cut.cluster_id = control_.model().cluster_id;
    const auto& nodes = control_.model().nodes;
    if (std::ranges::all_of(nodes,
                            [this](const auto& one) { return control_.links_to(one.first); })) {
        open_cut_on_nodes(attempt, request, leaders, {});
        return;
    }
    control_.view([this, attempt, request, leaders](const ClusterView& view) {
        open_cut_on_nodes(attempt, request, leaders, view.reports);
    });
}

// `reports` show which of the nodes that have no link to this one are alive.
void BackupTaker::open_cut_on_nodes(const AttemptPtr& attempt, const CutRequest& request,
                                    const std::set<NodeId>& leaders, const Reports& reports) {
    for (const auto& [id, node] : control_.model().nodes) {
        if (core_.hears(id) || (!control_.links_to(id) && reports.contains(id))) {
            attempt->nodes.insert(id);
        } else {
            attempt->cut.missing_nodes.push_back(node.name);
        }
    }
    call_nodes(attempt, attempt->nodes, request, [this, attempt, leaders] {
        if (!abort_if_failed(attempt)) {
            pause_leaders(attempt, leaders);
        }
    });
}

// When the last leader has answered, all sets are paused. That is the instant of the cut.
void BackupTaker::pause_leaders(const AttemptPtr& attempt, const std::set<NodeId>& leaders) {
    attempt->cut.taken_at_wall_ms = core_.clock().wall_ms();
    attempt->last_used_at = core_.clock().mono_ms();
    call_nodes(
        attempt, leaders, request_for(attempt->cut, CutRequestKind::kPause), [this, attempt] {
            call_nodes(attempt, attempt->nodes, request_for(attempt->cut, CutRequestKind::kResume),
                       [this, attempt] {
                           attempt->cut.paused_ms = core_.clock().mono_ms() - attempt->last_used_at;
                           if (!abort_if_failed(attempt)) {
                               control_.view([this, attempt](const ClusterView& view) {
                                   verify_cut(attempt, view);
                               });
                           }
                       });
        });
}

void BackupTaker::verify_cut(const AttemptPtr& attempt, const ClusterView& view) {
    BackupCut& cut = attempt->cut;
    std::ranges::sort(cut.sets, {}, &SetInBackupCut::set);
    std::ranges::sort(cut.files, {}, &NodeFileInCut::name);
    // The child of a split may be in the cut before the control group has recorded its slots.
    std::set<std::uint64_t> wanted{control::kControlGroup.value()};
    for (const GroupId set : view.model.slots.sets()) {
        wanted.insert(set.value());
    }
    for (const SetInBackupCut& set : cut.sets) {
        wanted.insert(set.set);
    }
    for (const std::uint64_t set : wanted) {
        const SetInBackupCut* taken = find_set(cut, set);
        if (attempt->first_error.empty() &&
            (taken == nullptr || !kept_leadership(*taken, view.reports))) {
            attempt->first_error =
                "set " + std::to_string(set) + " has no leader that a majority follows";
        }
    }
    if (const auto sound = check_cut_consistency(cut.sets);
        !sound && attempt->first_error.empty()) {
        attempt->first_error = sound.error().message;
    }
    if (!abort_if_failed(attempt)) {
        open_cuts_[cut.id] = attempt;
        std::exchange(attempt->answered, nullptr)(encode(cut));
    }
}

bool BackupTaker::abort_if_failed(const AttemptPtr& attempt) {
    if (attempt->first_error.empty()) {
        return false;
    }
    call_nodes(attempt, attempt->nodes, request_for(attempt->cut, CutRequestKind::kEnd), [] {});
    std::exchange(attempt->answered, nullptr)(fail(attempt->first_error));
    return true;
}

void BackupTaker::read_piece(const AttemptPtr& attempt, const CutRequest& request,
                             CutReplyCallback answered) {
    attempt->last_used_at = core_.clock().mono_ms();
    // Other nodes drop a cut that stays idle.
    if (attempt->last_used_at - attempt->keep_alive_sent_at >= kCutKeepAliveMs) {
        attempt->keep_alive_sent_at = attempt->last_used_at;
        call_nodes(attempt, attempt->nodes, request_for(attempt->cut, CutRequestKind::kKeepAlive),
                   [] {});
    }
    if (const NodeId source_node = node_with_part(attempt->cut, request.part_name)) {
        call_node(source_node, request, std::move(answered));
    } else {
        answered(fail("the backup has no such part"));
    }
}

void BackupTaker::call_node(NodeId node, const CutRequest& request, CutReplyCallback answered) {
    const auto& nodes = control_.model().nodes;
    std::string name = nodes.contains(node) ? nodes.at(node).name : std::to_string(node.value());
    CutReplyCallback named = [name = std::move(name),
                              answered = std::move(answered)](Result<std::string> answer) mutable {
        answered(answer ? std::move(answer) : fail("node " + name + ": " + answer.error().message));
    };
    if (node == core_.options().self) {
        local_source_.handle_request(request, std::move(named));
        return;
    }
    if (!core_.hears(control_.way_to(node))) {
        named(fail("it does not answer"));
        return;
    }
    control_.calls().call(
        node, std::string(kBackupRpcMethod), encode(request),
        request.kind == CutRequestKind::kRead ? kCutReadTimeoutMs : kCutStepTimeoutMs,
        [named = std::move(named)](bool ok, std::string_view body) mutable {
            if (ok) {
                named(std::string(body));
            } else {
                named(fail(std::string(body.empty() ? "it does not answer" : body)));
            }
        });
}

void BackupTaker::call_nodes(const AttemptPtr& attempt, const std::set<NodeId>& nodes,
                             const CutRequest& request, absl::AnyInvocable<void()> then) {
    auto waiting =
        std::make_shared<std::pair<std::size_t, decltype(then)>>(nodes.size() + 1, std::move(then));
    const auto on_answer = [attempt, waiting](const Result<std::string>& answer) {
        BackupCut share;
        if ((!answer || !decode(*answer, share)) && attempt->first_error.empty()) {
            attempt->first_error =
                answer ? "the answer of a node is malformed" : answer.error().message;
        }
        BackupCut& cut = attempt->cut;
        cut.sets.insert(cut.sets.end(), share.sets.begin(), share.sets.end());
        cut.files.insert(cut.files.end(), share.files.begin(), share.files.end());
        if (--waiting->first == 0) {
            waiting->second();
        }
    };
    for (const NodeId node : nodes) {
        call_node(node, request, on_answer);
    }
    on_answer(std::string());
}

}  // namespace causeway::node
