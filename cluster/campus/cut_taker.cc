#include "cluster/campus/cut_taker.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/control/campus.h"
#include "cluster/members/problems.h"
#include "core/base/seeded_bug.h"
#include "core/raft/quorum.h"

namespace causeway::campus {

Cut make_cut(const CampusContext& context, std::vector<control::SetInCut> sets) {
    for (control::SetInCut& one : sets) {
        one.first_slot = control::first_slot_of(context.model().slots, one.set);
    }
    const std::uint64_t wall_ms = context.core.clock().wall_ms();
    return {context.options.name,
            context.campus().era,
            context.campus().generation,
            wall_ms,
            wall_ms,
            std::move(sets),
            context.model().growth.last_child};
}

struct CutTaker::Attempt : std::enable_shared_from_this<Attempt> {
    Attempt(const CampusContext& of, std::shared_ptr<ApplyHoldPacing> paced, OnCut then)
        : context(of), pace(std::move(paced)), taken(std::move(then)) {}

    void call_nodes(const std::set<NodeId>& nodes, RequestKind kind);
    void on_answer(NodeId node, RequestKind kind, const Result<ReplicaProgressList>& answer);
    void release();
    void finish(Result<Cut> cut);
    [[nodiscard]] bool kept_leadership(const ReplicaProgress& set) const;
    [[nodiscard]] Result<Cut> verified_cut() const;

    const CampusContext& context;
    std::shared_ptr<ApplyHoldPacing> pace;
    OnCut taken;
    const MonoMs apply_hold_ms_max =
        std::clamp(2 * pace->round_trip_ms, kApplyHoldMsMin, kApplyHoldMsMax);
    const MonoMs held_at = context.now();
    MonoMs released_at = held_at;
    std::set<NodeId> leaders;
    const std::uint64_t id = context.random.next() | 1U;
    const std::uint64_t era = context.campus().era;
    std::size_t answers_pending = 0;
    std::map<GroupId, ReplicaProgress> held;
    std::map<std::pair<GroupId, NodeId>, ReplicaProgress> released;
};

void CutTaker::take_cut(OnCut taken) {
    const auto taking = std::make_shared<Attempt>(context_, apply_hold_pacing_, std::move(taken));
    apply_hold_pacing_->cut_in_progress = true;
    for (const GroupId set : context_.model().slots.sets()) {
        const NodeId leader = context_.core.leader_of(set).node;
        if (!leader || !context_.core.hears(leader)) {
            taking->finish(fail(node::group_text(set) + " has no leader"));
            return;
        }
        taking->leaders.insert(leader);
    }
    // A deposed coordinator may not know that the era has ended.
    const raft::Raft& own = context_.control.group().replica()->raft();
    const auto& voters = own.configuration().voters;
    taking->held[control::kControlGroup] = {
        .leader = own.id(), .term = own.term(), .voters = {voters.begin(), voters.end()}};
    taking->call_nodes(taking->leaders, RequestKind::kHold);
}

void CutTaker::Attempt::call_nodes(const std::set<NodeId>& nodes, RequestKind kind) {
    answers_pending = nodes.size();
    for (const NodeId node : nodes) {
        context.send_to_node(
            {.kind = kind,
             .target_node = node,
             .chunk_or_cut_number = id,
             .apply_hold_ms_max = apply_hold_ms_max},
            kind == RequestKind::kHold ? apply_hold_ms_max : kApplyHoldMsMax,
            [self = shared_from_this(), node, kind](const Result<std::string>& answer) {
                self->on_answer(node, kind, decode_answer<ReplicaProgressList>(answer));
            });
    }
}

void CutTaker::Attempt::on_answer(NodeId node, RequestKind kind,
                                  const Result<ReplicaProgressList>& answer) {
    for (const ReplicaProgress& report :
         answer ? answer->progress_by_replica : std::vector<ReplicaProgress>{}) {
        (kind == RequestKind::kHold ? held[report.set] : released[{report.set, node}]) = report;
    }
    // The round trip is measured on kRelease, because late answers to kHold are not awaited.
    if (kind == RequestKind::kRelease && answer && taken && leaders.contains(node)) {
        pace->round_trip_ms = context.now() - released_at;
    }
    const bool all = --answers_pending == 0;
    if (kind == RequestKind::kHold && all) {
        release();
    } else if (kind == RequestKind::kRelease && taken) {
        if (Result<Cut> cut = verified_cut(); cut || all) {
            finish(std::move(cut));
        }
    }
}

// If apply was held back for long, the next cut waits longer, at the price of more replication lag.
void CutTaker::Attempt::finish(Result<Cut> cut) {
    constexpr MonoMs kPauseMsMax = 1'500;
    const MonoMs held_ms = released_at - held_at;
    pace->cut_in_progress = false;
    pace->next_cut_allowed_at =
        held_ms > kApplyHoldMsMin ? context.now() + std::min(9 * held_ms, kPauseMsMax) : 0;
    std::exchange(taken, nullptr)(std::move(cut));
}

void CutTaker::Attempt::release() {
    released_at = context.now();
    std::set<NodeId> nodes{context.core.options().self};
    for (const auto& [node, known] : context.model().nodes) {
        if (known.roles.core && context.core.hears(node)) {
            nodes.insert(node);
        }
    }
    call_nodes(nodes, RequestKind::kRelease);
}

// If a majority knew of no later term after the cut, no other node has led the set until then.
bool CutTaker::Attempt::kept_leadership(const ReplicaProgress& set) const {
    const auto agrees = [&](NodeId voter) {
        const auto report = released.find({set.set, voter});
        return report != released.end() && report->second.term <= set.term;
    };
    const auto agreeing = static_cast<std::size_t>(std::ranges::count_if(set.voters, agrees));
    return raft::is_majority(agreeing, set.voters.size()) || CAUSEWAY_BUG(kDeposedLeaderInCut);
}

Result<Cut> CutTaker::Attempt::verified_cut() const {
    if (context.campus().era != era || !kept_leadership(held.at(control::kControlGroup))) {
        return fail("the control group has no leader that a majority follows");
    }
    std::vector<control::SetInCut> sets;
    for (const GroupId set : context.model().slots.sets()) {
        const auto found = held.find(set);
        if (found == held.end()) {
            return fail("the leader of " + node::group_text(set) + " does not answer in time");
        }
        const ReplicaProgress& report = found->second;
        const auto after = released.find({set, report.leader});
        if (after == released.end() || !after->second.is_held_or_applied_order) {
            return fail("the leaders do not answer within " + std::to_string(apply_hold_ms_max) +
                        " ms");
        }
        if (!kept_leadership(report)) {
            return fail(node::group_text(set) + " has no leader that a majority follows");
        }
        if (report.set_count != context.model().sets) {
            return fail("a set is splitting");
        }
        if (!report.status.kept) {
            return fail(node::group_text(set) + " does not keep its log yet");
        }
        const Index base = report.status.base;
        sets.push_back(
            {set, report.last_index_in_cut, {}, base, report.leader, report.mean_entry_bytes});
    }
    return make_cut(context, std::move(sets));
}

}  // namespace causeway::campus
