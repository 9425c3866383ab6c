#include "cluster/campus/cut_taker.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/control/campus.h"
#include "cluster/members/problems.h"
#include "core/base/seeded_bug.h"
#include "core/raft/quorum.h"

namespace causeway::campus {

Cut make_cut(const Site& site, std::vector<control::SetInCut> sets) {
    for (control::SetInCut& one : sets) {
        one.first_slot = control::first_slot_of(site.model().slots, one.set);
    }
    const std::uint64_t wall_ms = site.core.clock().wall_ms();
    return {site.options.name, site.campus().era, site.campus().generation,      wall_ms,
            wall_ms,           std::move(sets),   site.model().growth.last_child};
}

struct CutTaker::Attempt : std::enable_shared_from_this<Attempt> {
    Attempt(const Site& of, std::shared_ptr<HoldPacing> paced, OnCut then)
        : site(of), pace(std::move(paced)), taken(std::move(then)) {}

    void call_nodes(const std::set<NodeId>& nodes, Step step);
    void on_answer(NodeId node, Step step, const Result<Replicas>& answer);
    void release();
    void finish(Result<Cut> cut);
    [[nodiscard]] bool kept_leadership(const ReplicaReport& set) const;
    [[nodiscard]] Result<Cut> verified_cut() const;

    const Site& site;
    std::shared_ptr<HoldPacing> pace;
    OnCut taken;
    const MonoMs hold_ms = std::clamp(2 * pace->round_trip_ms, kHoldMs, kHoldMsMax);
    const MonoMs held_at = site.now();
    MonoMs released_at = held_at;
    std::set<NodeId> leaders;
    const std::uint64_t id = site.random.next() | 1U;
    const std::uint64_t era = site.campus().era;
    std::size_t answers_pending = 0;
    std::map<GroupId, ReplicaReport> held;
    std::map<std::pair<GroupId, NodeId>, ReplicaReport> released;
};

void CutTaker::take_cut(OnCut taken) {
    const auto taking = std::make_shared<Attempt>(site_, pace_, std::move(taken));
    pace_->taking = true;
    for (const GroupId set : site_.model().slots.sets()) {
        const NodeId leader = site_.core.leader_of(set).node;
        if (!leader || !site_.core.hears(leader)) {
            taking->finish(fail(node::group_text(set) + " has no leader"));
            return;
        }
        taking->leaders.insert(leader);
    }
    // A deposed coordinator may not know that the era has ended.
    const raft::Raft& own = site_.control.group().replica()->raft();
    const auto& voters = own.configuration().voters;
    taking->held[control::kControlGroup] = {
        .leader = own.id(), .term = own.term(), .voters = {voters.begin(), voters.end()}};
    taking->call_nodes(taking->leaders, Step::kHold);
}

void CutTaker::Attempt::call_nodes(const std::set<NodeId>& nodes, Step step) {
    answers_pending = nodes.size();
    for (const NodeId node : nodes) {
        site.ask({.step = step, .node = node, .number = id, .hold_ms = hold_ms},
                 step == Step::kHold ? hold_ms : kHoldMsMax,
                 [self = shared_from_this(), node, step](const Result<std::string>& answer) {
                     self->on_answer(node, step, decoded<Replicas>(answer));
                 });
    }
}

void CutTaker::Attempt::on_answer(NodeId node, Step step, const Result<Replicas>& answer) {
    for (const ReplicaReport& report : answer ? answer->all : std::vector<ReplicaReport>{}) {
        (step == Step::kHold ? held[report.set] : released[{report.set, node}]) = report;
    }
    // The round trip is measured on kRelease, because late answers to kHold are not awaited.
    if (step == Step::kRelease && answer && taken && leaders.contains(node)) {
        pace->round_trip_ms = site.now() - released_at;
    }
    const bool all = --answers_pending == 0;
    if (step == Step::kHold && all) {
        release();
    } else if (step == Step::kRelease && taken) {
        if (Result<Cut> cut = verified_cut(); cut || all) {
            finish(std::move(cut));
        }
    }
}

// A long hold is followed by a longer pause. That spares the sets, but the second campus lags more.
void CutTaker::Attempt::finish(Result<Cut> cut) {
    constexpr MonoMs kPauseMsMax = 1'500;
    const MonoMs held_ms = released_at - held_at;
    pace->taking = false;
    pace->paused_until = held_ms > kHoldMs ? site.now() + std::min(9 * held_ms, kPauseMsMax) : 0;
    std::exchange(taken, nullptr)(std::move(cut));
}

void CutTaker::Attempt::release() {
    released_at = site.now();
    std::set<NodeId> nodes{site.core.options().self};
    for (const auto& [node, known] : site.model().nodes) {
        if (known.roles.core && site.core.hears(node)) {
            nodes.insert(node);
        }
    }
    call_nodes(nodes, Step::kRelease);
}

// If a majority knew of no later term after the cut, no other node has led the set until then.
bool CutTaker::Attempt::kept_leadership(const ReplicaReport& set) const {
    const auto agrees = [&](NodeId voter) {
        const auto report = released.find({set.set, voter});
        return report != released.end() && report->second.term <= set.term;
    };
    const auto agreeing = static_cast<std::size_t>(std::ranges::count_if(set.voters, agrees));
    return raft::is_majority(agreeing, set.voters.size()) || CAUSEWAY_BUG(kDeposedLeaderInCut);
}

Result<Cut> CutTaker::Attempt::verified_cut() const {
    if (site.campus().era != era || !kept_leadership(held.at(control::kControlGroup))) {
        return fail("the control group has no leader that a majority follows");
    }
    std::vector<control::SetInCut> sets;
    for (const GroupId set : site.model().slots.sets()) {
        const auto found = held.find(set);
        if (found == held.end()) {
            return fail("the leader of " + node::group_text(set) + " does not answer in time");
        }
        const ReplicaReport& report = found->second;
        const auto after = released.find({set, report.leader});
        if (after == released.end() || !after->second.done) {
            return fail("the leaders do not answer within " + std::to_string(hold_ms) + " ms");
        }
        if (!kept_leadership(report)) {
            return fail(node::group_text(set) + " has no leader that a majority follows");
        }
        if (report.layout != site.model().sets) {
            return fail("a set is splitting");
        }
        if (!report.status.kept) {
            return fail(node::group_text(set) + " does not keep its log yet");
        }
        sets.push_back(
            {set, report.index, {}, report.status.base, report.leader, report.entry_bytes});
    }
    return make_cut(site, std::move(sets));
}

}  // namespace causeway::campus
