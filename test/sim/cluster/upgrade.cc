#include "test/sim/cluster/upgrade.h"

#include <algorithm>
#include <string>

#include "cluster/members/upgrade.h"

namespace causeway::sim {

RollingUpgrade::RollingUpgrade(World& world, Faults::Nodes& nodes, FaultTotals& totals,
                               std::uint32_t from)
    : world_(world),
      nodes_(nodes),
      totals_(totals),
      from_(from),
      last_founder_(nodes.back()->id()) {
    for (const auto& node : nodes_) {
        node->set_program_level(from);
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
    world_.after(world_.delay(200 * kMs, 2 * kSecond), [this] { next(); });
    const bool back = older == nodes_.end();
    SimNode& node = back ? *nodes_[random.below(nodes_.size())] : **older;
    if (back && (node.id() > last_founder_ || random.chance(4, 5))) {
        finish();
        return;
    }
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
    nodes_[world_.random.below(nodes_.size())]->with_control([](node::Control& control) {
        control.view([&control](const node::ClusterView& view) {
            const node::UpgradeStatus upgrade = node::upgrade_status_of(view.model, view.reports);
            if (upgrade.stage == node::UpgradeStage::kReady) {
                control.propose(control::RaiseLevel{upgrade.target_level, false},
                                [](const node::Answer&) {});
            }
        });
    });
}

void RollingUpgrade::stop() {
    stopped_ = true;
    for (SimNode* node : nodes_) {
        if (node->program_level() < kLevel) {
            node->crash(false);
            node->set_program_level(kLevel);
        }
    }
}

}  // namespace causeway::sim
