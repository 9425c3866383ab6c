// How many clients a node disconnects at each tick. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/time.h"

namespace causeway::root {

inline constexpr MonoMs kShedTickMs = 20;

class ShedPace {
public:
    // Returns how many are due at `now`. A tick that comes late makes up for at most five.
    std::uint64_t due(std::uint64_t per_s, MonoMs now) {
        thousandths_ += per_s * std::min(now - std::exchange(ticked_at_, now), 5 * kShedTickMs);
        return std::exchange(thousandths_, thousandths_ % 1'000) / 1'000;
    }

private:
    MonoMs ticked_at_ = 0;
    std::uint64_t thousandths_ = 0;
};

// `per_s`, or the higher rate at which `clients` are gone within `left_ms`.
[[nodiscard]] inline std::uint64_t rate_to_meet(std::uint64_t per_s, std::uint64_t clients,
                                                MonoMs left_ms) {
    return std::max(per_s, clients * 1'000 / std::max(left_ms, kShedTickMs) + 1);
}

}  // namespace causeway::root
