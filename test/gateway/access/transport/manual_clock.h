// A clock that moves only when a test moves it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "gateway/access/transport/turn_clock.h"

namespace causeway::transport {

struct ManualClock final : TurnClock {
    [[nodiscard]] MonoMs now_ms() const override { return now; }
    void wake_after(std::uint64_t delay_ms) override {
        wake = std::min(wake.value_or(delay_ms), delay_ms);
    }

    MonoMs now = 100'000;
    std::optional<std::uint64_t> wake;  // the shortest delay that was asked for
};

}  // namespace causeway::transport
