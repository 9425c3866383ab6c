// Decides when a leader may propose its next step of long work (docs/decisions/0048-pacing.md). One
// step is in flight at a time. A step that only ends lost connections delays all commands behind
// it, and nobody waits for it. So after a slow one the set rests three times as long. Pure.
#pragma once

#include <algorithm>

#include "core/base/time.h"

namespace causeway::node {

class StepPace {
public:
    static constexpr MonoMs kSlowMs = 50;
    static constexpr MonoMs kRestMaxMs = 2'000;

    void on_proposed(MonoMs now) {
        in_flight_ = true;
        proposed_at_ = now;
    }
    // `can_wait` means that apply has reported the remaining work as not urgent.
    void on_answered(bool can_wait, MonoMs now) {
        const MonoMs took_ms = now - proposed_at_;
        in_flight_ = false;
        rests_until_ = can_wait && took_ms >= kSlowMs ? now + std::min(3 * took_ms, kRestMaxMs) : 0;
    }

    [[nodiscard]] bool in_flight() const { return in_flight_; }
    // Returns whether long work must wait. A timer that is due never waits.
    [[nodiscard]] bool is_resting(MonoMs now) const { return now < rests_until_; }

private:
    bool in_flight_ = false;
    MonoMs proposed_at_ = 0;
    MonoMs rests_until_ = 0;
};

}  // namespace causeway::node
