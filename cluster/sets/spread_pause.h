// Decides when the owner of a prefix pauses the gateways' commands, so that its peer channels drain
// and it can spread the prefix (docs/decisions/0070-spread-prefixes.md). Apply decides whether
// spreading is safe, and the pause only lets it succeed. Pure.
#pragma once

#include <algorithm>

#include "core/base/time.h"
#include "core/message/spread.h"

namespace causeway::node {

class SpreadPause {
public:
    // After a failed pause the next may last twice as long, since a busy set needs more time to
    // apply its own backlog and drain its peer channels.
    static constexpr MonoMs kPauseMsMin = 500;
    static constexpr MonoMs kPauseMsMax = 8'000;
    // The delay between pauses doubles with each one that fails.
    static constexpr MonoMs kRetryMsMin = 1'000;
    static constexpr MonoMs kRetryMsMax = 16'000;

    [[nodiscard]] bool is_paused() const { return paused_; }
    void set_spread_stage(SpreadTurn turn) { spread_stage_ = turn; }

    // Returns true if a pause has begun. The caller then proposes SpreadOrder::Action::kClose.
    bool try_begin_pause(MonoMs now) {
        if (paused_ || spread_stage_ == SpreadTurn::kNone ||
            now < pause_began_or_ended_at_ + retry_delay_ms_) {
            return false;
        }
        paused_ = true;
        pause_began_or_ended_at_ = now;
        return true;
    }
    // Returns true if the pause has ended, and its commands may be proposed. `is_stuck` means that
    // another set takes no items, so a long pause would not help.
    bool try_end_pause(MonoMs now, bool is_stuck) {
        const bool is_spread = spread_stage_ == SpreadTurn::kNone;
        if (!paused_ || (!is_spread && now < pause_began_or_ended_at_ +
                                                 (is_stuck ? kPauseMsMin : pause_limit_ms_))) {
            return false;
        }
        paused_ = false;
        pause_began_or_ended_at_ = now;
        retry_delay_ms_ = is_spread ? 0 : std::clamp(2 * retry_delay_ms_, kRetryMsMin, kRetryMsMax);
        pause_limit_ms_ = is_spread ? kPauseMsMin : std::min(2 * pause_limit_ms_, kPauseMsMax);
        return true;
    }

private:
    SpreadTurn spread_stage_ = SpreadTurn::kNone;
    bool paused_ = false;
    MonoMs pause_began_or_ended_at_ = 0;  // the start of the pause, or of the wait for the next
    MonoMs pause_limit_ms_ = kPauseMsMin;
    MonoMs retry_delay_ms_ = 0;
};

}  // namespace causeway::node
