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

Cut cut_of(const Site& site, std::vector<control::SetInCut> sets) {
    for (control::SetInCut& one : sets) {
        one.first_slot = control::first_slot_of(site.model().slots, one.set);
    }
    const std::uint64_t wall_ms = site.core.clock().wall_ms();
    return {site.options.name, site.campus().era, site.campus().generation,      wall_ms,
            wall_ms,           std::move(sets),   site.model().growth.last_child};
}

struct CutTaker::Taking : std::enable_shared_from_this<Taking> {
    Taking(const Site& of, std::shared_ptr<Pace> paced, Taken then)
        : site(of), pace(std::move(paced)), taken(std::move(then)) {}

    void ask_each(const std::set<NodeId>& nodes, Step step);
    void on_answer(NodeId node, Step step, const Result<Replicas>& answer);
    void release();
    void finish(Result<Cut> cut);
    [[nodiscard]] bool led_throughout(const ReplicaWord& set) const;
    [[nodiscard]] Result<Cut> verdict() const;

    const Site& site;
    std::shared_ptr<Pace> pace;
    Taken taken;
    const MonoMs hold_ms = std::clamp(2 * pace->round_trip_ms, kHoldMs, kHoldMsMax);
    const MonoMs held_at = site.now();
    MonoMs released_at = held_at;
    std::set<NodeId> leaders;
    const std::uint64_t id = site.random.next() | 1U;
    const std::uint64_t era = site.campus().era;
    std::size_t missing = 0;
    std::map<GroupId, ReplicaWord> held;
    std::map<std::pair<GroupId, NodeId>, ReplicaWord> released;
};

void CutTaker::take(Taken taken) {
    const auto taking = std::make_shared<Taking>(site_, pace_, std::move(taken));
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
    taking->ask_each(taking->leaders, Step::kHold);
}

void CutTaker::Taking::ask_each(const std::set<NodeId>& nodes, Step step) {
    missing = nodes.size();
    for (const NodeId node : nodes) {
        site.ask({.step = step, .node = node, .number = id, .hold_ms = hold_ms},
                 step == Step::kHold ? hold_ms : kHoldMsMax,
                 [self = shared_from_this(), node, step](const Result<std::string>& answer) {
                     self->on_answer(node, step, decoded<Replicas>(answer));
                 });
    }
}

void CutTaker::Taking::on_answer(NodeId node, Step step, const Result<Replicas>& answer) {
    for (const ReplicaWord& word : answer ? answer->all : std::vector<ReplicaWord>{}) {
        (step == Step::kHold ? held[word.set] : released[{word.set, node}]) = word;
    }
    // The release is timed, because a late answer to the hold is not waited for.
    if (step == Step::kRelease && answer && taken && leaders.contains(node)) {
        pace->round_trip_ms = site.now() - released_at;
    }
    const bool all = --missing == 0;
    if (step == Step::kHold && all) {
        release();
    } else if (step == Step::kRelease && taken) {
        if (Result<Cut> cut = verdict(); cut || all) {
            finish(std::move(cut));
        }
    }
}

// Sets that are far apart are held for a smaller part of the time, and the copy grows older.
void CutTaker::Taking::finish(Result<Cut> cut) {
    constexpr MonoMs kRestMsMax = 1'500;
    const MonoMs held_ms = released_at - held_at;
    pace->taking = false;
    pace->rests_until = held_ms > kHoldMs ? site.now() + std::min(9 * held_ms, kRestMsMax) : 0;
    std::exchange(taken, nullptr)(std::move(cut));
}

void CutTaker::Taking::release() {
    released_at = site.now();
    std::set<NodeId> nodes{site.core.options().self};
    for (const auto& [node, known] : site.model().nodes) {
        if (known.roles.core && site.core.hears(node)) {
            nodes.insert(node);
        }
    }
    ask_each(nodes, Step::kRelease);
}

// If a majority knew of no later term after the instant, nobody else has led the set until then.
bool CutTaker::Taking::led_throughout(const ReplicaWord& set) const {
    const auto agrees = [&](NodeId voter) {
        const auto word = released.find({set.set, voter});
        return word != released.end() && word->second.term <= set.term;
    };
    const auto agreeing = static_cast<std::size_t>(std::ranges::count_if(set.voters, agrees));
    return raft::is_majority(agreeing, set.voters.size()) || CAUSEWAY_BUG(kDeposedLeaderInCut);
}

Result<Cut> CutTaker::Taking::verdict() const {
    if (site.campus().era != era || !led_throughout(held.at(control::kControlGroup))) {
        return fail("the control group has no leader that a majority follows");
    }
    std::vector<control::SetInCut> sets;
    for (const GroupId set : site.model().slots.sets()) {
        const auto found = held.find(set);
        if (found == held.end()) {
            return fail("the leader of " + node::group_text(set) + " does not answer in time");
        }
        const ReplicaWord& word = found->second;
        const auto after = released.find({set, word.leader});
        if (after == released.end() || !after->second.done) {
            return fail("the leaders do not answer within " + std::to_string(hold_ms) + " ms");
        }
        if (!led_throughout(word)) {
            return fail(node::group_text(set) + " has no leader that a majority follows");
        }
        if (word.layout != site.model().sets) {
            return fail("a set is splitting");
        }
        if (word.level < kLevelOfCampuses || !word.status.kept) {
            return fail(node::group_text(set) + " does not keep its log yet");
        }
        sets.push_back({set, word.index, {}, word.status.base, word.leader, word.entry_bytes});
    }
    return cut_of(site, std::move(sets));
}

}  // namespace causeway::campus
