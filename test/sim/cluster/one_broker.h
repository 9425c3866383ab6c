// Rounds in which clients that do not wait for answers must find one broker: the order of their
// packets, a retained message that races a SUBSCRIBE, a will, a burst of retained messages, and a
// shared subscription whose members come and go. Amid faults QoS 0 is lost and barriers give up, so
// there the rounds only give the replicas something to agree on. Afterwards they are judged.
#pragma once

#include <cstdint>
#include <string>

#include "test/sim/cluster/rounds.h"

namespace causeway::sim {

class OneBroker final : public Rounds {
public:
    using Rounds::Rounds;

    // Effect: the round under way is given up, and so many more are judged. The one with
    // the number `burst_at`, from 1, is a burst; 0: none is.
    void judge(std::uint32_t rounds, std::uint32_t burst_at);

    std::string stem;  // All topics begin with it.

private:
    void begin_round() override;
    Probe& probe();
    std::string topic();

    void order_round();
    void race_round();
    void will_round();
    void burst_round();
    void crew_round();

    std::uint32_t burst_left_ = 0;  // rounds behind the burst
};

}  // namespace causeway::sim
