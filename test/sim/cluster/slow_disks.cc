#include "test/sim/cluster/slow_disks.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "test/sim/cluster/settled.h"

namespace causeway::sim {
namespace {

constexpr TimeUs kMoment = 50 * kMs;
constexpr TimeUs kSlowestSync = 2 * kSecond;
constexpr TimeUs kRoundWithin = 40 * kSecond;
// An election takes up to six writes, and one with divided votes twice as many.
constexpr std::uint64_t kElectionSyncsMax = 20;
constexpr TimeUs kNewLeaderWithin = 2 * kSecond;  // promise 5

}  // namespace

SlowDisks::SlowDisks(SimCluster& cluster, Fleet& fleet)
    : cluster_(cluster), world_(cluster.around.world), fleet_(fleet) {
    std::uint64_t number = 0;
    for (const GroupId set : cluster_.around.sets()) {
        std::string& topic = topics_.emplace_back();
        while (topic.empty() || cluster_.truth().slots.set_of(topic) != set) {
            topic = absl::StrCat("slow/", ++number);
        }
    }
}

void SlowDisks::judge() {
    cluster_.faults.put_clocks_right();
    // The end of a slow spell from the time of the faults would make a disk quick again.
    world_.run_until(world_.now() + (8 * kSecond));
    await_rounds(1);
    all_are_slow();
    if (is_redundant()) {
        recover_and_lose_a_leader();
        one_is_slow();
    }
    slow_all(0);
    await_rounds(1);
    if (client_) {
        client_->cut();
    }
    ++cluster_.faults.totals.slow_disks_judged;
}

void SlowDisks::slow_all(TimeUs sync) {
    world_.note(absl::StrCat("every fsync takes about ", sync / kMs, " ms more"));
    for (SimNode* node : cluster_.nodes) {
        node->slow_disk(sync - world_.random.below((sync / 4) + 1));
    }
}

void SlowDisks::all_are_slow() {
    const TimeUs sync = world_.random.between(300 * kMs, kSlowestSync);
    slow_all(sync);
    await_rounds(3);  // The balancing of leaders has heard of it then.
    const auto before = terms();
    const std::uint64_t connections = connections_;
    await_rounds(4);
    if (terms() != before || connections_ != connections) {
        world_.fail("INV-slow-disks: equally slow disks cost a leader or a connection");
    }
    SimNode* led = cluster_.faults.leader(world_.any_of(cluster_.around.groups()));
    if (led != nullptr && is_redundant() && world_.random.chance(2, 3)) {
        led->crash(false);
    } else {
        for (SimNode* node : cluster_.nodes) {
            node->crash(false);
            node->start();
        }
    }
    await_leaders((5 * kSecond) + (kElectionSyncsMax * sync));
    await_rounds(2);
    for (SimNode* node : cluster_.nodes) {
        node->start();
    }
    await_rounds(2);
}

void SlowDisks::recover_and_lose_a_leader() {
    slow_all(0);
    await("the replicas catch up", kRoundWithin,
          [this] { return unsettled(cluster_.around, cluster_.nodes).empty(); });
    await_rounds(1);
    if (SimNode* led = cluster_.faults.leader(world_.any_of(cluster_.around.groups()))) {
        led->crash(false);
        await_leaders(kNewLeaderWithin);
        led->start();
    }
    await_rounds(1);
}

void SlowDisks::one_is_slow() {
    await_leaders(kNewLeaderWithin);
    SimNode* led = cluster_.faults.leader(world_.any_of(cluster_.around.sets()));
    if (led == nullptr) {
        return;
    }
    world_.note(absl::StrCat("the disk of node ", led->id().value(), " alone is slow"));
    led->slow_disk(world_.random.between(400 * kMs, kSlowestSync));
    // It may still remember that the others were slow too.
    await("a leader whose disk alone is slow hands over", kRoundWithin,
          [this, led] { return !leads_a_set(*led) && terms().size() == topics_.size(); });
    const TimeUs until = world_.now() + (5 * kSecond);
    while (world_.failure.empty() && world_.now() < until) {
        go_on();
        if (leads_a_set(*led)) {
            world_.fail("INV-slow-disks: a node whose disk alone is slow gets a set back");
        }
    }
}

void SlowDisks::go_on() {
    if (!client_ || client_->broken()) {
        if (client_) {
            client_->cut();
        }
        client_ = std::make_unique<Probe>(world_, fleet_, absl::StrCat("slow", ++connections_));
        client_->connect({}).write();
        publishing_ = false;
    } else if (client_->answered()) {
        rounds_ += std::exchange(publishing_, true) ? 1 : 0;
        for (const std::string& topic : topics_) {
            client_->publish(topic, "slow", 1);
        }
        client_->write();
    }
    world_.run_until(world_.now() + kMoment);
}

void SlowDisks::await(const std::string& what, TimeUs within, absl::FunctionRef<bool()> holds) {
    const TimeUs until = world_.now() + within;
    while (world_.failure.empty() && !holds()) {
        if (world_.now() >= until) {
            world_.fail(absl::StrCat("INV-slow-disks: not in time: ", what,
                                     describe_replicas(cluster_.around, cluster_.nodes)));
        }
        go_on();
    }
}

void SlowDisks::await_rounds(std::uint64_t rounds) {
    for (; rounds != 0; --rounds) {
        const std::uint64_t before = rounds_;
        await("every set acknowledges", kRoundWithin, [&] { return rounds_ != before; });
    }
}

void SlowDisks::await_leaders(TimeUs within) {
    await("every group has a leader", within, [this] {
        return std::ranges::all_of(cluster_.around.groups(), [this](GroupId group) {
            return cluster_.faults.leader(group) != nullptr;
        });
    });
}

std::map<GroupId, Term> SlowDisks::terms() const {
    std::map<GroupId, Term> terms;
    for (const GroupId set : cluster_.around.sets()) {
        if (SimNode* led = cluster_.faults.leader(set)) {
            terms.emplace(set, led->replica_of(set)->term());
        }
    }
    return terms;
}

bool SlowDisks::leads_a_set(const SimNode& node) const {
    return std::ranges::any_of(cluster_.around.sets(),
                               [&](GroupId set) { return cluster_.faults.leader(set) == &node; });
}

bool SlowDisks::is_redundant() const {
    return std::ranges::all_of(cluster_.around.groups(), [this](GroupId group) {
        return cluster_.checker.members(group).voters.size() >= 3;
    });
}

}  // namespace causeway::sim
