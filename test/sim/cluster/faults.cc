#include "test/sim/cluster/faults.h"

#include <algorithm>
#include <string>

namespace causeway::sim {

Faults::Faults(const Surroundings& around, Nodes& nodes)
    : around_(around),
      world_(around.world),
      network_(around.network),
      checker_(around.checker),
      nodes_(nodes),
      settings_(around.settings) {}

void Faults::add(SimNode& node) {
    nodes_.push_back(&node);
    network_.add(node.id(), node);
    // Late sends are told by the times of two sets, which must stay within a second.
    const std::uint64_t drift = settings_.covers ? 10 : 50;
    node.set_rate(world_.random.between(1000 - drift, 1000 + drift));
    node.on_snapshot_step([this](SimNode& at, SnapshotStep step) { on_snapshot_step(at, step); });
}

void Faults::start() {
    // Now and then before the founders have met.
    start_after(world_.random.chance(1, 8) ? 600 * kMs : 1 * kSecond);
}

void Faults::start_after(TimeUs delay) {
    world_.after(delay, [this] { next(); });
}

SimNode* Faults::leader(GroupId set) const {
    for (const auto& node : nodes_) {
        const replica::Replica* replica = node->replica_of(set);
        if (replica != nullptr && !node->frozen() && replica->serving()) {
            return node;
        }
    }
    return nullptr;
}

void Faults::heal() {
    healed_ = true;
    world_.note("healed");
    network_.heal();
    for (const auto& node : nodes_) {
        node->thaw();
        node->slow_disk(0);
        node->fill_disk(false);
        node->repair();
        node->mount();
        node->start();
    }
}

void Faults::next() {
    if (healed_) {
        return;
    }
    world_.after(world_.delay(50 * kMs, settings_.fault_pause_max), [this] { next(); });
    ++totals.faults;
    if (settings_.stream_rules && world_.random.chance(1, 7)) {
        return depose_unawares();
    }
    switch (world_.random.below(19)) {
        case 0:
        case 1:
        case 2:
            return crash_one();
        case 3:
        case 4:
            return cut_some();
        case 5:
            return freeze(any_node());
        case 6:
            return network_.reset(any_node().id(), any_node().id());
        case 7:
            return slow_one_way();
        case 8:
            return transfer();
        case 9:
            return slow_disk();
        case 10:
            return jump_clock();
        case 11:
            return world_.random.chance(1, 2) ? fill_disk(any_node()) : flicker_disk();
        case 12:
            return damage();
        case 13:
            return long_outage();
        case 14:
            return world_.random.chance(1, 2) ? unmount_founders() : long_outage();
        case 15:
        case 16:
            return lose_last_batch();
        case 17:
            return cut_link();
        default:
            return crash_all();
    }
}

SimNode* Faults::find(NodeId id) const {
    const auto found = std::ranges::find(nodes_, id, &SimNode::id);
    return found == nodes_.end() ? nullptr : *found;
}

void Faults::strike(SimNode& node) {
    if (healed_ || !node.alive()) {
        return;
    }
    ++totals.aimed_at_splits;
    switch (world_.random.below(7)) {
        case 0:
            return freeze(node);
        case 1:
            return cut_off(node);
        case 2:
            return fill_disk(node);
        case 3:
            node.crash(world_.random.chance(1, 2));
            return restart_later(node);
        default:
            node.crash(world_.random.chance(1, 2));
            return restart_after(node, world_.delay(20 * kMs, kSecond));
    }
}

void Faults::restart_later(SimNode& node) {
    // Sometimes long enough that its gateway is declared dead.
    const TimeUs down = world_.random.chance(1, 5) ? world_.delay(3 * kSecond, 11 * kSecond)
                                                   : world_.delay(20 * kMs, 4 * kSecond);
    restart_after(node, down);
}

void Faults::restart_after(SimNode& node, TimeUs down) {
    world_.after(down, [&node] {
        if (!node.alive() && !node.damaged()) {
            node.start();
        }
    });
}

void Faults::crash_one() {
    Random& random = world_.random;
    SimNode* node = &any_node();
    if (random.chance(1, 2)) {
        if (SimNode* led = leader(any_set())) {
            node = led;
        }
    }
    if (!node->alive()) {
        return;
    }
    const bool power = random.chance(1, 2);
    totals.power_losses += power ? 1 : 0;
    node->crash(power);
    restart_later(*node);
}

// The power of the whole place, or two nodes in quick succession.
void Faults::crash_all() {
    if (!world_.random.chance(1, 3)) {
        crash_one();
        crash_one();
        return;
    }
    world_.note("power failure of all");
    for (const auto& each : nodes_) {
        each->crash(true);
        restart_later(*each);
    }
}

void Faults::cut_some() {
    const SimNode* led = world_.random.chance(1, 2) ? leader(any_set()) : nullptr;
    cut_off(led != nullptr ? *led : any_node());
}

void Faults::cut_off(const SimNode& node) {
    Random& random = world_.random;
    ++totals.cuts;
    const SimNode& other = any_node();
    const bool alone = random.chance(1, 2);
    const bool both = random.chance(1, 2);
    const TimeUs until = world_.delay(50 * kMs, 7 * kSecond);
    world_.note("cut " + std::to_string(node.id().value()) +
                (alone ? " from all" : " from " + std::to_string(other.id().value())) +
                (both ? "" : " one way"));
    for (const auto& peer : nodes_) {
        if (peer->id() == node.id() || (!alone && peer->id() != other.id())) {
            continue;
        }
        const NodeId a = node.id();
        const NodeId b = peer->id();
        network_.block(a, b, true);
        if (both) {
            network_.block(b, a, true);
        }
        world_.after(until, [this, a, b] {
            network_.block(a, b, false);
            network_.block(b, a, false);
        });
    }
}

// One link stays broken for long enough to be relayed. Its connections are reset, or fall silent.
void Faults::cut_link() {
    const SimNode* led = leader(any_set());
    const NodeId a = (led != nullptr ? *led : any_node()).id();
    const NodeId b = any_node().id();
    if (a == b) {
        return;
    }
    ++totals.cuts;
    world_.note("the link of " + std::to_string(a.value()) + " and " + std::to_string(b.value()) +
                " breaks");
    network_.block(a, b, true);
    if (world_.random.chance(1, 2)) {
        network_.reset(a, b);
        network_.reset(b, a);
    }
    world_.after(world_.delay(4 * kSecond, 12 * kSecond),
                 [this, a, b] { network_.block(a, b, false); });
}

void Faults::freeze(SimNode& node) {
    ++totals.freezes;
    world_.note("node " + std::to_string(node.id().value()) + " is stopped");
    node.freeze();
    world_.after(world_.delay(50 * kMs, 9 * kSecond), [&node] { node.thaw(); });
}

// A leader sleeps through an election, and answers reads for a moment before it hears of that.
void Faults::depose_unawares() {
    SimNode* led = leader(world_.any_of(around_.sets()));
    if (led == nullptr) {
        return;
    }
    ++totals.freezes;
    world_.note("node " + std::to_string(led->id().value()) + " is stopped and deaf");
    led->freeze();
    const TimeUs asleep = world_.delay(1'500 * kMs, 3 * kSecond);
    world_.after(asleep, [led] { led->thaw(); });
    for (const SimNode* peer : nodes_) {
        if (peer != led) {
            network_.block(peer->id(), led->id(), true);
            world_.after(asleep + 200 * kMs, [this, from = peer->id(), to = led->id()] {
                network_.block(from, to, false);
            });
        }
    }
}

void Faults::slow_one_way() {
    const NodeId from = any_node().id();
    const NodeId to = any_node().id();
    network_.slow(from, to, world_.delay(1 * kMs, 400 * kMs));
    world_.after(world_.delay(1 * kSecond, 5 * kSecond),
                 [this, from, to] { network_.slow(from, to, 0); });
}

void Faults::transfer() {
    const GroupId set = any_set();
    if (SimNode* led = leader(set)) {
        ++totals.transfers;
        led->transfer(set, any_node().id());
    }
}

void Faults::slow_disk() {
    if (world_.random.chance(1, 3)) {
        ++totals.all_disks_slow;
        const TimeUs sync = world_.delay(100 * kMs, 2 * kSecond);
        const TimeUs lasts = world_.delay(kSecond, 8 * kSecond);
        world_.note("all disks are slow");
        for (SimNode* each : nodes_) {
            each->slow_disk(world_.random.between(sync / 2, sync));
            world_.after(lasts, [each] { each->slow_disk(0); });
        }
        return;
    }
    SimNode& node = any_node();
    node.slow_disk(world_.delay(5 * kMs, 1500 * kMs));
    world_.after(world_.delay(100 * kMs, 4 * kSecond), [&node] { node.slow_disk(0); });
}

void Faults::fill_disk(SimNode& node) {
    ++totals.full_disks;
    world_.note("the disk of node " + std::to_string(node.id().value()) + " is full");
    node.fill_disk(true);
    world_.after(world_.delay(100 * kMs, 5 * kSecond), [&node] { node.fill_disk(false); });
}

// A leader's slow disk is full and has room in turns, so that it takes publishes again while the
// refusals of earlier ones are still under way.
void Faults::flicker_disk() {
    SimNode* led = leader(any_set());
    SimNode& node = led != nullptr ? *led : any_node();
    ++totals.full_disks;
    world_.note("the disk of node " + std::to_string(node.id().value()) + " is nearly full");
    node.slow_disk(world_.delay(50 * kMs, 300 * kMs));
    TimeUs at = 0;
    for (const bool full : {true, false, true, false, true, false}) {
        world_.after(at, [this, &node, full] { node.fill_disk(full && !healed_); });
        at += world_.delay(200 * kMs, 800 * kMs);
    }
    world_.after(at, [&node] { node.slow_disk(0); });
}

// A damaged record: the node stops and says where, the others go on. One at a time, for a majority.
void Faults::damage() {
    const bool none = std::none_of(nodes_.begin(), nodes_.end(),
                                   [](const auto& node) { return node->damaged(); });
    SimNode& node = any_node();
    if (!none || nodes_.size() < 3 || !node.alive() || node.unmounted()) {
        return crash_one();
    }
    if (node.crash_damaged()) {
        ++totals.damages;
        node.start();  // it must refuse
        if (node.alive()) {
            world_.fail("INV-whole-recovery: a node serves from a damaged log");
        }
    } else {
        restart_later(node);
    }
}

// The others go on until the node is behind their caches, and perhaps behind what their logs keep.
void Faults::long_outage() {
    const bool all_run = std::all_of(nodes_.begin(), nodes_.end(),
                                     [](const SimNode* node) { return node->alive(); });
    if (!all_run || nodes_.size() < 3) {
        return;
    }
    SimNode& node = any_node();
    ++totals.long_outages;
    node.crash(world_.random.chance(1, 2));
    restart_after(node, world_.random.between(5 * kSecond, 14 * kSecond));
}

bool Faults::volumes_whole() const {
    return std::none_of(nodes_.begin(), nodes_.end(), [this](const SimNode* node) {
        return node->unmounted() || checker_.lacks_anything(node->id());
    });
}

// Two of three founders start without their volumes, and get them back later. The third may be
// running or not, but it knows of the cluster.
void Faults::unmount_founders() {
    Nodes founders = nodes_;
    std::erase_if(founders,
                  [this](const SimNode* node) { return node->id().value() > settings_.founders; });
    const bool known = std::all_of(nodes_.begin(), nodes_.end(), [](const SimNode* node) {
        return node->remembers_cluster() && !node->damaged();
    });
    if (founders.size() != 3 || !known) {
        return;
    }
    ++totals.majorities_unmounted;
    founders.erase(founders.begin() + static_cast<std::ptrdiff_t>(world_.random.below(3)));
    const TimeUs away = world_.delay(1 * kSecond, 5 * kSecond);
    for (SimNode* node : founders) {
        node->unmount();
        world_.after(world_.delay(20 * kMs, 500 * kMs), [node] {
            if (node->unmounted()) {
                node->start();
            }
        });
        world_.after(away + world_.random.below(500 * kMs), [node] {
            if (node->unmounted()) {
                node->mount();
                node->start();
            }
        });
    }
}

// A follower loses entries that it has confirmed and that its leader has. Two such losses at once
// could take both copies of an entry.
void Faults::lose_last_batch() {
    const GroupId set = any_set();
    Nodes followers = nodes_;
    std::erase_if(followers, [set](SimNode* node) {
        const replica::Replica* replica = node->replica_of(set);
        return replica == nullptr || replica->raft().leads();
    });
    if (followers.empty() || leader(set) == nullptr || !volumes_whole()) {
        return;
    }
    SimNode& node = *followers[world_.random.below(followers.size())];
    node.crash(world_.random.chance(1, 2));
    const bool lost = node.lose_last_batch([this](GroupId group, replica::LogEnd end) {
        const SimNode* led = leader(group);
        return led != nullptr && checker_.holds(led->id(), group, end);
    });
    totals.batches_lost += lost ? 1 : 0;
    // Mostly soon, so that it meets the leader that counts on it.
    restart_after(node,
                  world_.delay(20 * kMs, world_.random.chance(1, 4) ? 4 * kSecond : 300 * kMs));
}

void Faults::put_clocks_right() {
    for (const auto& node : nodes_) {
        node->set_wall(0);
    }
}

// One clock is wrong, by an hour at most; the others are put right, and nobody remembers what they
// said before. A node alone has nothing to compare its clock with when it starts: there an hour
// that the clock jumps has passed.
void Faults::jump_clock() {
    // Longer than cluster/sets' Core goes by what a node said.
    constexpr TimeUs kClocksForgotten = 2'500 * kMs;
    constexpr std::uint64_t kHourMs = 3'600'000;
    Random& random = world_.random;
    const auto jump = [&](std::uint64_t span) {
        return static_cast<std::int64_t>(random.below(span)) - static_cast<std::int64_t>(span / 2);
    };
    put_clocks_right();
    const std::uint64_t span = random.chance(1, 2) ? 2 * kHourMs : 240'000;
    if (settings_.founders == 1) {
        any_node().set_wall(jump(1'000));  // nobody else's clock is gone by
        ++totals.clock_jumps;
        return;
    }
    // Covers count on sets whose times agree, and a clock that is wrong by little can lead one.
    const std::int64_t drawn = jump(span);
    const std::int64_t by = settings_.covers && std::abs(drawn) < 15'000 ? 15'000 : drawn;
    world_.after(kClocksForgotten, [this, wrong_by = by, turn = ++clock_turns_] {
        if (!healed_ && turn == clock_turns_) {
            any_node().set_wall(wrong_by);
            ++totals.clock_jumps;
        }
    });
}

// A crash at a step of a snapshot, more often where a moment is all there is.
void Faults::on_snapshot_step(SimNode& node, SnapshotStep step) {
    const bool installing = step == SnapshotStep::kInstalled || step == SnapshotStep::kLogged;
    const bool erasing = step == SnapshotStep::kErasing;
    // Every split copies a table to each voter, often in hundreds of pieces.
    const std::uint64_t rarity = settings_.splits == 0 ? 1 : 5;
    if (healed_ || !world_.random.chance(1, rarity * (installing || erasing ? 4 : 60))) {
        return;
    }
    ++(erasing      ? totals.crashes_in_erasure
       : installing ? totals.crashes_in_install
                    : totals.crashes_in_transfer);
    world_.after(0, [this, &node] {
        if (node.alive()) {
            node.crash(world_.random.chance(1, 2));
            restart_later(node);
        }
    });
}

}  // namespace causeway::sim
