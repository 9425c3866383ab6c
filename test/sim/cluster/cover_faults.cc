#include "test/sim/cluster/cover_faults.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

namespace causeway::sim {

void CoverFaults::start() {
    if (world_.random.chance(3, 4)) {
        faults_.start_after(world_.delay(0, 6 * kSecond));
    }
    world_.after(world_.delay(300 * kMs, kSecond), [this] { next(); });
}

TimeUs CoverFaults::stop() {
    stopped_ = true;
    totals.runs_completed_amid_faults = has_handed_back() ? 1 : 0;
    return std::max(slow_until_, world_.now());
}

void CoverFaults::next() {
    if (stopped_) {
        return;
    }
    const GroupId set = world_.any_of(around_.sets());
    const TimeUs span = world_.delay(3'500 * kMs, 9 * kSecond);
    const SimNode* leader = faults_.leader(set);
    if (leader != nullptr && world_.random.chance(1, 4)) {
        silence(*leader, set);
    } else {
        take_majority(set, span);
    }
    if (world_.random.chance(1, 2)) {
        world_.after(span - world_.random.below(500 * kMs), [this, set] { hinder_return(set); });
    }
    world_.after(span + world_.delay(kSecond, 5 * kSecond), [this] { next(); });
}

TimeUs CoverFaults::take_majority() {
    return take_majority(world_.any_of(around_.sets()), 6 * kSecond);
}

TimeUs CoverFaults::take_majority(GroupId set, TimeUs span) {
    ++totals.outages;
    Faults::Nodes voters = nodes_;
    std::erase_if(voters, [&](const SimNode* node) {
        return !around_.checker.members(set).has_voter(node->id());
    });
    world_.note(absl::StrCat("set ", set.value(), " loses its majority for ", span / kMs, " ms"));
    for (std::size_t kept = (voters.size() - 1) / 2; kept != 0 && !voters.empty(); --kept) {
        std::erase(voters, world_.any_of(voters));
    }
    for (SimNode* node : voters) {
        const bool freezes = world_.random.chance(1, 3);
        totals.frozen_leaders += freezes && node == faults_.leader(set) ? 1 : 0;
        take_away(*node, span + world_.random.below(300 * kMs), freezes);
    }
    return span + 300 * kMs;
}

void CoverFaults::take_away(SimNode& node, TimeUs span, bool freezes) {
    if (!node.alive()) {
        return;
    }
    if (freezes) {
        node.freeze();
        world_.after(span, [&node] { node.thaw(); });
        return;
    }
    node.crash(world_.random.chance(1, 2));
    world_.after(span, [&node] {
        if (!node.alive() && !node.damaged()) {
            node.start();
        }
    });
}

// What some gateways have sent it comes long after they have given that to the partner.
void CoverFaults::silence(const SimNode& leader, GroupId set) {
    ++totals.unheard_leaders;
    world_.note(absl::StrCat("only its voters hear the leader of set ", set.value()));
    for (const SimNode* node : nodes_) {
        if (!around_.checker.members(set).has_voter(node->id())) {
            slow(leader.id(), node->id(), world_.delay(3 * kSecond, 4'500 * kMs));
            if (world_.random.chance(1, 2)) {
                slow(node->id(), leader.id(), world_.delay(4'500 * kMs, 7 * kSecond));
            }
        }
    }
}

void CoverFaults::slow(NodeId from, NodeId to, TimeUs extra) {
    around_.network.slow(from, to, extra);
    slow_until_ = std::max(slow_until_, world_.now() + extra + 100 * kMs);
    world_.after(100 * kMs, [this, from, to] { around_.network.slow(from, to, 0); });
}

void CoverFaults::hinder_return(GroupId set) {
    for (const GroupId other : stopped_ ? std::vector<GroupId>{} : around_.sets()) {
        SimNode* partner = other == set ? nullptr : faults_.leader(other);
        if (partner == nullptr || partner->machine(other).covers().held.empty()) {
            continue;
        }
        ++totals.hindered_returns;
        if (world_.random.chance(1, 3)) {
            faults_.strike(*partner);
        } else {
            world_.note(absl::StrCat("the way from the partner ", other.value(), " is held"));
            around_.network.hold(other, set, world_.delay(500 * kMs, 9 * kSecond));
        }
    }
}

state::Counters CoverFaults::counters() const {
    state::Counters sum;
    for (const GroupId set : around_.sets()) {
        if (SimNode* leader = faults_.leader(set)) {
            sum += leader->machine(set).statistics().counters;
        }
    }
    return sum;
}

bool CoverFaults::has_handed_back() const {
    for (SimNode* node : nodes_) {
        for (const GroupId set : around_.sets()) {
            if (node->replica_of(set) == nullptr) {
                continue;
            }
            if (const state::Counters counted = node->machine(set).statistics().counters;
                counted.cover_returned + counted.cover_late != 0) {
                return true;
            }
        }
    }
    return false;
}

}  // namespace causeway::sim
