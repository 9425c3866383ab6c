#include "test/sim/cluster/clock_steps.h"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

constexpr std::uint32_t kWitnessLivesS = 86'400;
constexpr std::int64_t kDateSlackMs = 5'000;
constexpr TimeUs kFollowsWithin = 60 * kSecond;

bool never() { return false; }

}  // namespace

ClockSteps::ClockSteps(SimCluster& cluster, Fleet& fleet)
    : cluster_(cluster),
      world_(cluster.around.world),
      fleet_(fleet),
      date_at_zero_(cluster.nodes.front()->wall_ms() - cluster.nodes.front()->wall_offset_ms() -
                    world_.now() / kMs) {}

void ClockSteps::run(bool is_light) {
    world_.note("the clocks are stepped");
    expect_dates(0);
    if (!leave_witness()) {
        return world_.fail("INV-liveness: no message can be left for the steps of the clock");
    }
    for (int rounds = 0; rounds < 2 && world_.failure.empty(); ++rounds) {
        round();
    }
    // Waiting out a doubt costs more than all the rest.
    if (is_light && had_gap_ && world_.random.chance(1, 8)) {
        wait(Calendar::kDoubtMs * kMs * 11 / 10, never);
    }
    expect_witness();
}

void ClockSteps::hold_clocks() {
    for (SimNode* node : cluster_.nodes) {
        node->set_wall(0);
        node->set_wall(static_cast<std::int64_t>(true_date() - node->wall_ms()) + errors_ms_[node]);
    }
}

bool ClockSteps::wait(TimeUs at_most, absl::FunctionRef<bool()> done) {
    for (const TimeUs until = world_.now() + at_most; world_.failure.empty();) {
        hold_clocks();
        for (const GroupId set : fleet_.sets()) {
            const node::SetReplica* leader = led(set);
            const SetMs time = leader == nullptr ? latest_[set] : leader->replica().set_time();
            if (time < std::exchange(latest_[set], time)) {
                world_.fail(absl::StrCat("INV-date: the time of set ", set.value(), " has fallen"));
            }
        }
        if (done()) {
            return true;
        }
        if (world_.now() >= until) {
            break;
        }
        world_.run_until(world_.now() + 100 * kMs);
    }
    return false;
}

node::SetReplica* ClockSteps::led(GroupId set) const {
    if (const SimNode* leader = cluster_.faults.leader(set)) {
        for (node::SetReplica* held : leader->sets()) {
            if (held->id() == set && held->serving()) {
                return held;
            }
        }
    }
    return nullptr;
}

void ClockSteps::round() {
    Random& random = world_.random;
    const auto size_ms = static_cast<std::int64_t>(
        world_.any_of<std::uint64_t>({40'000, 3'600'000, 30 * 86'400'000ULL, 365 * 86'400'000ULL}));
    const std::int64_t by_ms = random.chance(1, 2) ? size_ms : -size_ms;
    const std::size_t all = cluster_.nodes.size();
    const bool outvoted = all >= 3 && cluster_.people.can_outvote_a_clock() && random.chance(1, 4);
    const std::size_t wrong = outvoted ? 1 : random.chance(1, 2) ? all / 2 + 1 : all;
    std::map<SimNode*, std::int64_t> errors;
    while (errors.size() < wrong) {
        errors[world_.any_of(cluster_.nodes)] = by_ms;
    }
    world_.note(absl::StrCat(wrong, " of ", all, " clocks go wrong by ", by_ms, " ms"));
    step(errors, outvoted ? 0 : by_ms);
    error_of_most_ms_ = outvoted ? 0 : by_ms;
    world_.note("the clocks are put right");
    step({}, 0);
    error_of_most_ms_ = 0;
}

void ClockSteps::step(const std::map<SimNode*, std::int64_t>& errors, std::int64_t of_most) {
    ++cluster_.faults.totals.clock_jumps;
    if (world_.random.chance(1, 2)) {
        // Each replica sees an entry of the date that the clocks have had until now.
        for (const GroupId set : fleet_.sets()) {
            if (node::SetReplica* leader = led(set)) {
                leader->nudge();
            }
        }
        wait(3 * kSecond, never);
        errors_ms_ = errors;
        return step_running(of_most);
    }
    for (SimNode* node : cluster_.nodes) {
        node->crash(world_.random.chance(1, 2));
    }
    // No set can tell a short stop from a clock that has come back ahead by as much.
    if (const std::int64_t ahead_ms = of_most - error_of_most_ms_;
        ahead_ms > 0 && std::cmp_less(ahead_ms, Calendar::kGapMinMs)) {
        world_.stops_overstated_by += static_cast<TimeUs>(ahead_ms) * kMs;
    }
    errors_ms_ = errors;
    wait(world_.delay(100 * kMs, 3 * kSecond), never);
    for (SimNode* node : cluster_.nodes) {
        node->start();
    }
    had_gap_ = true;
    expect_dates(of_most);
}

// A leader may be deposed before it has logged the step.
void ClockSteps::step_running(std::int64_t of_most) {
    const std::map<GroupId, SetMs> before = latest_;
    const TimeUs began = world_.now();
    wait(world_.delay(0, 3 * kSecond), never);
    const GroupId set = world_.any_of(fleet_.sets());
    if (SimNode* leader = cluster_.faults.leader(set)) {
        const auto& voters = cluster_.checker.members(set).voters;
        leader->transfer(set, world_.any_of(std::vector<NodeId>(voters.begin(), voters.end())));
    }
    wait(5 * kSecond, never);
    expect_dates(of_most);
    const SetMs passed_ms = (world_.now() - began) / kMs * 11 / 10 + 20'000;
    for (const auto& [id, time] : before) {
        if (latest_.at(id) > time + passed_ms) {
            world_.fail(absl::StrCat("INV-age: a step of the clock has aged set ", id.value(),
                                     " by ", latest_.at(id) - time, " ms"));
        }
    }
}

// The date is judged as apply has it, which is what records get.
void ClockSteps::expect_dates(std::int64_t error_ms) {
    std::string wrong;
    wait(kFollowsWithin, [&] {
        wrong.clear();
        for (const GroupId set : fleet_.sets()) {
            node::SetReplica* leader = led(set);
            const DateMs date =
                leader == nullptr ? 0 : leader->time().calendar().date(leader->now());
            const std::int64_t off_ms = static_cast<std::int64_t>(date - true_date()) - error_ms;
            if (std::abs(off_ms) > kDateSlackMs) {
                wrong = absl::StrCat("INV-date: set ", set.value(), " is off by ", off_ms, " ms");
            }
        }
        return wrong.empty();
    });
    if (!wrong.empty()) {
        world_.fail(wrong);
    }
}

bool ClockSteps::leave_witness() {
    for (int tries = 0; tries < 5; ++tries) {
        Probe reader(world_, fleet_, "clock-reader");
        Probe writer(world_, fleet_, "clock-writer");
        const auto is_answered = [this](const Probe& probe) {
            return wait(10 * kSecond, [&] { return probe.answered() || probe.broken(); }) &&
                   !probe.broken();
        };
        reader.connect({.expiry_s = kWitnessLivesS}).subscribe("clock/witness", 1).write();
        if (is_answered(reader)) {
            reader.cut();
            wait(kSecond, never);
            writer.connect({}).publish("clock/witness", "witness", 1).write();
            if (is_answered(writer)) {
                writer.cut();
                return true;
            }
        }
    }
    return false;
}

void ClockSteps::expect_witness() {
    for (int tries = 0; tries < 5; ++tries) {
        Probe reader(world_, fleet_, "clock-reader");
        reader.connect({.expiry_s = kWitnessLivesS}).write();
        if (wait(10 * kSecond, [&] { return reader.has("witness"); })) {
            return;
        }
    }
    world_.fail("INV-age: a wrong clock has ended a session");
}

}  // namespace causeway::sim
