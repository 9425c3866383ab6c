// Limits the rate at which a mirror's table is copied, and counts the bytes. A chunk's size is
// known only when it is read, so it is paid for afterwards. Pure; one loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "core/base/time.h"

namespace causeway::node {

class CopyRateLimiter {
public:
    // Call at each tick. `bytes_per_s` 0: no limit.
    void refill_credit(MonoMs now, std::uint64_t bytes_per_s) {
        bytes_per_s_ = static_cast<std::int64_t>(std::min(bytes_per_s, kBytesPerSMax));
        const auto passed_ms = std::min(static_cast<std::int64_t>(now - refilled_at_), kBurstMsMax);
        refilled_at_ = now;
        credit_millibytes_ = std::clamp(credit_millibytes_ + passed_ms * bytes_per_s_,
                                        -kDebtMsMax * bytes_per_s_, kBurstMsMax * bytes_per_s_);
    }
    // Returns the bytes that may be read now, or 0 if the copy must wait.
    [[nodiscard]] std::uint64_t allowed_bytes() const {
        if (bytes_per_s_ == 0) {
            return std::numeric_limits<std::uint64_t>::max();
        }
        return credit_millibytes_ > 0 ? static_cast<std::uint64_t>(credit_millibytes_ / kMsPerS)
                                      : 0;
    }
    void spend_bytes(std::uint64_t bytes) {
        spent_bytes_ += bytes;
        credit_millibytes_ -= static_cast<std::int64_t>(bytes) * kMsPerS;
    }
    [[nodiscard]] std::uint64_t spent_bytes() const { return spent_bytes_; }

private:
    static constexpr std::uint64_t kBytesPerSMax = std::uint64_t{1} << 40U;
    static constexpr std::int64_t kMsPerS = 1'000;
    static constexpr std::int64_t kBurstMsMax = 100;
    // The longest wait that one chunk can cause: a receiver gives up after 30 s without a chunk.
    static constexpr std::int64_t kDebtMsMax = 20'000;

    std::int64_t bytes_per_s_ = 0;
    std::int64_t credit_millibytes_ = 0;
    MonoMs refilled_at_ = 0;
    std::uint64_t spent_bytes_ = 0;
};

}  // namespace causeway::node
