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
    static constexpr MonoMs kPauseMsMax = 500;
    // After a pause in vain the next one waits so long, and twice as long after each further one.
    static constexpr MonoMs kRetryMsMin = 1'000;
    static constexpr MonoMs kRetryMsMax = 16'000;

    [[nodiscard]] bool holds() const { return holds_; }
    void see(SpreadTurn turn) { turn_ = turn; }

    // True: a pause has begun, and SpreadOrder::Action::kClose is to be proposed.
    bool begins(MonoMs now) {
        if (holds_ || turn_ == SpreadTurn::kNone || now < until_) {
            return false;
        }
        holds_ = true;
        until_ = now + kPauseMsMax;
        return true;
    }
    // True: the pause has ended, and what it held is to go on.
    bool ends(MonoMs now) {
        const bool is_spread = turn_ == SpreadTurn::kNone;
        if (!holds_ || (!is_spread && now < until_)) {
            return false;
        }
        holds_ = false;
        until_ = is_spread ? now : now + retry_ms_;
        retry_ms_ = is_spread ? kRetryMsMin : std::min(2 * retry_ms_, kRetryMsMax);
        return true;
    }

private:
    SpreadTurn turn_ = SpreadTurn::kNone;
    bool holds_ = false;
    MonoMs until_ = 0;  // the end of the pause, or of the wait for the next
    MonoMs retry_ms_ = kRetryMsMin;
};

}  // namespace causeway::node
