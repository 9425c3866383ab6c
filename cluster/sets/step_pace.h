// Decides when a leader may propose its next step of long work (docs/decisions/0048-pacing.md). One
// step is in flight at a time. A step that only ends lost connections delays all commands behind
// it, and nobody waits for it. So after a slow one the set rests three times as long. Pure.
#pragma once

#include <algorithm>

#include "core/base/time.h"

namespace causeway::node {

class LongWorkPacer {
public:
    static constexpr MonoMs kSlowStepMs = 50;
    static constexpr MonoMs kPauseAfterSlowStepMsMax = 2'000;

    void on_step_proposed(MonoMs now) {
        step_in_flight_ = true;
        step_proposed_at_ = now;
    }
    void on_step_applied(bool rest_can_wait, MonoMs now) {
        const MonoMs took_ms = now - step_proposed_at_;
        step_in_flight_ = false;
        next_step_allowed_at_ = rest_can_wait && took_ms >= kSlowStepMs
                                    ? now + std::min(3 * took_ms, kPauseAfterSlowStepMsMax)
                                    : 0;
    }

    [[nodiscard]] bool is_step_in_flight() const { return step_in_flight_; }
    // Returns whether long work must wait. A timer that is due never waits.
    [[nodiscard]] bool must_delay_long_work(MonoMs now) const {
        return now < next_step_allowed_at_;
    }

private:
    bool step_in_flight_ = false;
    MonoMs step_proposed_at_ = 0;
    MonoMs next_step_allowed_at_ = 0;
};

}  // namespace causeway::node
