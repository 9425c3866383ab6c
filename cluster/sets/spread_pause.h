// When the owner of a prefix holds the gateways' commands, so that its ways can drain and it can
// spread the prefix (docs/decisions/0070-spread-prefixes.md). The pause only makes that succeed:
// apply decides whether it is safe. Pure.
#pragma once

#include <algorithm>

#include "core/base/time.h"
#include "core/message/spread.h"

namespace causeway::node {

class SpreadPause {
public:
    // After a pause in vain the next may last twice as long, since a busy owner needs more time to
    // apply its own backlog and drain its peer channels.
    static constexpr MonoMs kPauseMsMin = 500;
    static constexpr MonoMs kPauseMsMax = 8'000;
    // After a pause in vain the next one waits so long, and twice as long after each further one.
    static constexpr MonoMs kRetryMsMin = 1'000;
    static constexpr MonoMs kRetryMsMax = 16'000;

    [[nodiscard]] bool holds() const { return holds_; }
    void see(SpreadTurn turn) { turn_ = turn; }

    // True: a pause has begun, and SpreadOrder::Action::kClose is to be proposed.
    bool begins(MonoMs now) {
        if (holds_ || turn_ == SpreadTurn::kNone || now < since_ + wait_ms_) {
            return false;
        }
        holds_ = true;
        since_ = now;
        return true;
    }
    // True: the pause has ended, and what it held is to go on. `is_stuck`: another set takes no
    // items, so a long pause would not help.
    bool ends(MonoMs now, bool is_stuck) {
        const bool is_spread = turn_ == SpreadTurn::kNone;
        if (!holds_ || (!is_spread && now < since_ + (is_stuck ? kPauseMsMin : pause_ms_))) {
            return false;
        }
        holds_ = false;
        since_ = now;
        wait_ms_ = is_spread ? 0 : std::clamp(2 * wait_ms_, kRetryMsMin, kRetryMsMax);
        pause_ms_ = is_spread ? kPauseMsMin : std::min(2 * pause_ms_, kPauseMsMax);
        return true;
    }

private:
    SpreadTurn turn_ = SpreadTurn::kNone;
    bool holds_ = false;
    MonoMs since_ = 0;  // the start of the pause, or of the wait for the next
    MonoMs pause_ms_ = kPauseMsMin;
    MonoMs wait_ms_ = 0;
};

}  // namespace causeway::node
