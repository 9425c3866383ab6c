// An app that sends one message after the other to an ordered queue with a standby, each through
// any gateway, and again under the same deduplication id until it is acknowledged. In the end the
// queue must hold each of them once, and in their order unless it is marked as late. A try that the
// app has given up has no place: the home may perform it before it has the partner's copy.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/state/machine.h"
#include "test/sim/cluster/cover_faults.h"
#include "test/sim/cluster/device.h"

namespace causeway::sim {

class OrderedSender {
public:
    OrderedSender(World& world, Fleet& fleet)
        : world_(world),
          fleet_(fleet),
          queue_("orders" + std::to_string(world.random.below(100))) {}

    void start() { act(); }
    [[nodiscard]] const std::string& queue() const { return queue_; }
    // `home`: the state of the queue's home. Empty: all is as it should be.
    [[nodiscard]] std::string judge(const state::Machine& home, CoverTotals& totals) const;

private:
    void act();
    void call(SimGateway& gateway);

    World& world_;
    Fleet& fleet_;
    std::string queue_;
    TimeUs defined_at_ = 0;
    std::uint64_t acknowledged_ = 0;  // the messages are numbered from 1
    TimeUs waits_until_ = 0;
    std::map<std::uint64_t, int> unanswered_;  // tries, by number
    std::set<std::uint64_t> given_up_;
};

}  // namespace causeway::sim
