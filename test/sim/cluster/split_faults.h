// Faults that are aimed at the moments of a split. Leaders and the founder die, sleep, are cut off
// or run out of space, and the operator cancels. Gateway loops doze and the ways between sets are
// slow, which goes on after the other faults have ended.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "test/sim/cluster/device.h"
#include "test/sim/cluster/operator.h"

namespace causeway::sim {

class SplitFaults {
public:
    using Devices = std::vector<std::unique_ptr<SimDevice>>;
    SplitFaults(const Surroundings& around, Faults& faults, Operator& people,
                const Devices& devices);

    // Effect: starts the other faults. Mostly they wait for a moment of the first split, since no
    // split begins while a node of three is away.
    void start();
    [[nodiscard]] bool is_near_a_moment() const { return world_.now() < near_until_; }
    // Effect: no more of them begin.
    void stop() { stopped_ = true; }
    // Effect: a gateway loop dozes for up to 2 s.
    void doze();

private:
    void on_moment(SplitMoment moment, GroupId parent, GroupId child);
    void strike(GroupId parent, GroupId child);
    void slow_ways(GroupId parent, GroupId child);

    Surroundings around_;
    World& world_;
    Faults& faults_;
    Operator& operator_;
    const Devices& devices_;
    SimNode* dozing_ = nullptr;
    std::optional<SplitMoment> starts_others_;
    TimeUs near_until_ = 0;
    bool stopped_ = false;
};

}  // namespace causeway::sim
