// When a leader may propose its next step (docs/decisions/0048-pacing.md). One step is in flight at
// a time. A step that only ends the connections of a fleet that has left holds up every command
// behind it, and nobody waits for it. So after a slow one the set rests for three times as long.
// Pure; the lane's loop only.
#pragma once

#include <algorithm>

#include "core/base/time.h"

namespace causeway::node {

class StepPace {
public:
    static constexpr MonoMs kSlowMs = 50;
    static constexpr MonoMs kRestMaxMs = 2'000;

    void proposed(MonoMs now) {
        in_flight_ = true;
        proposed_at_ = now;
    }
    // `can_wait`: apply has said so of the work that is left.
    void answered(bool can_wait, MonoMs now) {
        const MonoMs took_ms = now - proposed_at_;
        in_flight_ = false;
        rests_until_ = can_wait && took_ms >= kSlowMs ? now + std::min(3 * took_ms, kRestMaxMs) : 0;
    }

    [[nodiscard]] bool in_flight() const { return in_flight_; }
    // Long work waits meanwhile. A timer that is due does not.
    [[nodiscard]] bool rests(MonoMs now) const { return now < rests_until_; }

private:
    bool in_flight_ = false;
    MonoMs proposed_at_ = 0;
    MonoMs rests_until_ = 0;
};

}  // namespace causeway::node
