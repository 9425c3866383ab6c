// Whether a rule or a sink fails for a share of its messages, by the last 64 of them. Pure.
#pragma once

#include <bit>
#include <cstdint>

namespace causeway::rules {

class RecentFailures {
public:
    static constexpr int kMessages = 64;
    static constexpr int kFailuresMin = 4;
    static constexpr std::uint64_t kCountForMs = 600'000;

    void note_success() { shift(0); }
    void note_failure(std::uint64_t now_ms) {
        if (failed_ == 0 || now_ms >= last_at_ + kCountForMs) {
            failed_ = 0;
            first_at_ = now_ms;
        }
        last_at_ = now_ms;
        shift(1);
    }

    // 0: fewer than kFailuresMin have failed, or the last failure is long past.
    [[nodiscard]] std::uint32_t percent(std::uint64_t now_ms) const {
        const int failures = std::popcount(failed_);
        return failures < kFailuresMin || now_ms >= last_at_ + kCountForMs
                   ? 0
                   : static_cast<std::uint32_t>(100 * failures / count_);
    }
    // When the current series of failures began.
    [[nodiscard]] std::uint64_t first_at() const { return first_at_; }

private:
    void shift(std::uint64_t failed) {
        failed_ = failed_ << 1U | failed;
        count_ += count_ < kMessages ? 1 : 0;
    }

    std::uint64_t failed_ = 0;  // a bit for each message
    int count_ = 0;
    std::uint64_t first_at_ = 0;
    std::uint64_t last_at_ = 0;
};

}  // namespace causeway::rules
