// Rounds in which clients that do not wait for answers must find one broker: the order of their
// packets, a retained message that races a SUBSCRIBE, a will, a burst of retained messages, and a
// shared subscription whose members come and go. Amid faults QoS 0 is lost and barriers give up, so
// there the rounds only give the replicas something to agree on. Afterwards they are judged.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "test/sim/cluster/probe.h"

namespace causeway::sim {

class OneBroker {
public:
    OneBroker(World& world, Fleet& fleet) : world_(world), fleet_(fleet) {}

    void start() { poll(); }
    // Effect: the round under way is given up, and so many more are judged. The one with
    // the number `burst_at`, from 1, is a burst; 0: none is.
    void judge(std::uint32_t rounds, std::uint32_t burst_at);
    [[nodiscard]] bool done() const { return judged_ && rounds_left_ == 0 && steps_.empty(); }
    [[nodiscard]] std::uint64_t rounds_passed() const { return passed_; }

private:
    // After `act` all probes must be answered, and `holds` must come true.
    struct Step {
        std::string what;
        std::function<void()> act;
        std::function<bool()> holds = [] { return true; };
    };
    void poll();
    void begin_round();
    void end_round();
    void fail(const std::string& what);
    Probe& probe();
    std::string topic();
    std::uint8_t any_qos() { return static_cast<std::uint8_t>(world_.random.below(3)); }

    void order_round();
    void race_round();
    void will_round();
    void burst_round();
    void crew_round();

    World& world_;
    Fleet& fleet_;
    std::vector<std::unique_ptr<Probe>> probes_;
    std::deque<Step> steps_;
    const char* invariant_ = "";
    TimeUs acted_at_ = 0;  // 0: the first step has not acted yet
    std::uint64_t names_ = 0;
    std::uint64_t passed_ = 0;
    std::uint32_t rounds_left_ = 0;
    std::uint32_t burst_left_ = 0;  // rounds behind the burst
    bool judged_ = false;
};

}  // namespace causeway::sim
