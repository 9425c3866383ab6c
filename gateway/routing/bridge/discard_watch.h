// Notices that a broker silently discards publishes, as one of MQTT 3.1.1 does beyond its quota.
// The sign is that it has answered a PINGREQ that was sent after them, and still leaves them
// unanswered for much longer than it ever took. Pure; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "gateway/routing/bridge/wire.h"

namespace causeway::bridge {

class DiscardWatch {
public:
    static constexpr MonoMs kPatienceMsMin = 500;

    // Effect: the wait for an answer begins.
    void begin(MonoMs now) {
        silent_since_ = now;
        ping_ = 0;
        ponged_at_.reset();
    }
    void answered(MonoMs now) {
        patience_ms_ = std::max({patience_ms_, kPatienceMsMin, 4 * (now - silent_since_)});
        begin(now);
    }
    // Call it often while publishes are unanswered. Effect: may send PINGREQ.
    [[nodiscard]] bool discards(Wire& wire, std::uint64_t pongs, MonoMs now) {
        if (patience_ms_ == 0 || now - silent_since_ < patience_ms_) {
            return false;
        }
        if (ping_ == 0) {
            ping_ = wire.ping();
        } else if (pongs >= ping_ && !ponged_at_) {
            ponged_at_ = now;
        }
        return ponged_at_ && now - *ponged_at_ >= patience_ms_;
    }

private:
    MonoMs patience_ms_ = 0;  // 0: the broker has not answered yet
    MonoMs silent_since_ = 0;
    std::uint64_t ping_ = 0;
    std::optional<MonoMs> ponged_at_;
};

}  // namespace causeway::bridge
