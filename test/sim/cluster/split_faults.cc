#include "test/sim/cluster/split_faults.h"

#include <algorithm>
#include <array>

#include <absl/strings/str_cat.h>

namespace causeway::sim {

SplitFaults::SplitFaults(const Surroundings& around, Faults& faults, Operator& people,
                         const Devices& devices)
    : around_(around), world_(around.world), faults_(faults), operator_(people), devices_(devices) {
    around.split_check.on_moment = [this](SplitMoment moment, GroupId parent, GroupId child) {
        world_.after(0, [this, moment, parent, child] { on_moment(moment, parent, child); });
    };
}

void SplitFaults::start() {
    if (world_.random.chance(1, 6)) {
        faults_.start();
    } else {
        starts_others_ = world_.any_of<SplitMoment>({SplitMoment::kFounded, SplitMoment::kStaffed,
                                                     SplitMoment::kStaffed, SplitMoment::kDivided});
    }
}

void SplitFaults::on_moment(SplitMoment moment, GroupId parent, GroupId child) {
    if (stopped_) {
        return;
    }
    Random& random = world_.random;
    if (starts_others_ == moment) {
        starts_others_.reset();
        faults_.start_after(world_.delay(0, 600 * kMs));
    }
    const bool staffed = moment == SplitMoment::kStaffed;
    const bool divided = moment == SplitMoment::kDivided;
    near_until_ = std::max(near_until_, world_.now() + (staffed || divided ? 400 : 100) * kMs);
    if (random.chance(1, divided ? 4 : moment < SplitMoment::kStaffed ? 16 : 8)) {
        world_.after(random.chance(1, 2) ? 0 : world_.delay(0, 200 * kMs),
                     [this, parent, child] { strike(parent, child); });
    }
    if (random.chance(1, staffed || divided ? 16 : 50)) {
        operator_.cancel_growth();
    }
    if (random.chance(1, staffed || divided ? 2 : 10)) {
        slow_ways(parent, child);
    }
    if (staffed && random.chance(2, 3)) {
        doze();
    } else if (divided && dozing_ != nullptr && random.chance(1, 2)) {
        dozing_->wake_gateway();
    }
}

void SplitFaults::strike(GroupId parent, GroupId child) {
    const NodeId founder = around_.control_check.truth().growth.split.founder;
    SimNode* node = &faults_.any_node();
    const std::array groups{parent, parent, child, child, control::kControlGroup};
    const std::size_t target = world_.random.below(groups.size() + 2);
    if (target < groups.size()) {
        node = faults_.leader(groups.at(target));
    }
    if (node == nullptr || target == groups.size()) {
        node = faults_.find(founder);
    }
    if (node != nullptr) {
        faults_.strike(*node);
    }
}

// Some of its devices leave for another gateway, with publishes that are still in this one.
void SplitFaults::doze() {
    dozing_ = &faults_.any_node();
    ++faults_.totals.dozing_gateways;
    world_.note(absl::StrCat("the gateway of node ", dozing_->id().value(), " dozes"));
    dozing_->doze_gateway(world_.random.chance(2, 3));
    world_.after(world_.delay(100 * kMs, 2 * kSecond), [node = dozing_] { node->wake_gateway(); });
    for (const auto& device : devices_) {
        if (world_.random.chance(2, 3)) {
            device->flee_from(*dozing_);
        }
    }
}

void SplitFaults::slow_ways(GroupId parent, GroupId child) {
    const std::vector<GroupId> groups = around_.groups();
    for (const GroupId from : groups) {
        for (const GroupId to : groups) {
            const bool of_half = from == parent || from == child || to == parent || to == child;
            if (from && to && from != to && of_half && world_.random.chance(1, 4)) {
                const TimeUs held = world_.delay(20 * kMs, 1'500 * kMs);
                ++faults_.totals.slow_ways_between_sets;
                world_.note(absl::StrCat("the way from set ", from.value(), " to set ", to.value(),
                                         " is held for ", held / kMs, " ms"));
                around_.network.hold(from, to, held);
            }
        }
    }
}

}  // namespace causeway::sim
