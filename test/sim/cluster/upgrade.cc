#include "test/sim/cluster/upgrade.h"

#include <algorithm>
#include <string>

namespace causeway::sim {

RollingUpgrade::RollingUpgrade(World& world, Faults::Nodes& nodes, FaultTotals& totals,
                               std::uint32_t from)
    : world_(world), nodes_(nodes), totals_(totals), from_(from) {
    for (const auto& node : nodes_) {
        node->set_program_level(from);
        node->set_cluster_level(from);
    }
    world_.after(2 * kSecond, [this] { next(); });
}

void RollingUpgrade::next() {
    if (stopped_) {
        return;
    }
    Random& random = world_.random;
    const auto older = std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) {
        return node->program_level() < kLevel;
    });
    if (older == nodes_.end() && random.chance(1, 2)) {
        finish();
        return;
    }
    world_.after(world_.delay(200 * kMs, 3 * kSecond), [this] { next(); });
    const bool back = older == nodes_.end();
    SimNode& node = back ? *nodes_[random.below(nodes_.size())] : **older;
    const bool ran = node.alive();
    world_.note("node " + std::to_string(node.id().value()) +
                (back ? " is put back" : " is upgraded"));
    totals_.programs_put_back += back ? 1 : 0;
    node.crash(random.chance(1, 2));
    node.set_program_level(back ? from_ : kLevel);
    world_.after(world_.delay(20 * kMs, 200 * kMs), [&node, ran] {
        if (ran && !node.alive() && !node.damaged()) {
            node.start();
        }
    });
}

void RollingUpgrade::finish() {
    world_.note("the level rises");
    ++totals_.upgrades_finished;
    for (const auto& node : nodes_) {
        world_.after(world_.random.below(kSecond), [&node] { node->set_cluster_level(kLevel); });
    }
}

}  // namespace causeway::sim
