// Limits the rate at which a mirror's table is copied, and counts the bytes. A chunk's size is
// known only when it is read, so it is paid for afterwards. Pure; one loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "core/base/time.h"

namespace causeway::node {

class CopyPace {
public:
    // Call at each tick. `bytes_per_s` 0: no limit.
    void refill(MonoMs now, std::uint64_t bytes_per_s) {
        rate_ = static_cast<std::int64_t>(std::min(bytes_per_s, kRateMax));
        const auto passed_ms = std::min(static_cast<std::int64_t>(now - refilled_at_), kBurstMs);
        refilled_at_ = now;
        credit_ = std::clamp(credit_ + passed_ms * rate_, -kDebtMs * rate_, kBurstMs * rate_);
    }
    // Returns the bytes that may be read now, or 0 if the copy must wait.
    [[nodiscard]] std::uint64_t allowed_bytes() const {
        if (rate_ == 0) {
            return std::numeric_limits<std::uint64_t>::max();
        }
        return credit_ > 0 ? static_cast<std::uint64_t>(credit_ / kMsPerS) : 0;
    }
    void spend(std::uint64_t bytes) {
        spent_ += bytes;
        credit_ -= static_cast<std::int64_t>(bytes) * kMsPerS;
    }
    [[nodiscard]] std::uint64_t spent_bytes() const { return spent_; }

private:
    static constexpr std::uint64_t kRateMax = std::uint64_t{1} << 40U;
    static constexpr std::int64_t kMsPerS = 1'000;
    static constexpr std::int64_t kBurstMs = 100;
    // The longest wait that one chunk can cause: a receiver gives up after 30 s without a chunk.
    static constexpr std::int64_t kDebtMs = 20'000;

    std::int64_t rate_ = 0;
    std::int64_t credit_ = 0;  // in thousandths of a byte
    MonoMs refilled_at_ = 0;
    std::uint64_t spent_ = 0;
};

}  // namespace causeway::node
