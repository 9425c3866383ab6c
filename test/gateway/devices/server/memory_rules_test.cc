#include "gateway/devices/server/memory_rules.h"

#include <gtest/gtest.h>

namespace causeway::net::memory {
namespace {

constexpr std::size_t kLarge = 250'000;

TEST(MemoryRules, APaceOutlastsIdlenessButNotLagging) {
    Progress progress(0);
    Pace pace = progress.tick(kLarge, 0, 0);
    for (int tick = 0; tick < 100; ++tick) {
        pace = progress.tick(kLarge, 0, pace);
    }
    EXPECT_EQ(claim_of({kLarge, 0, pace, progress.lags()}, true), Claim::kProven);
    for (int tick = 0; tick < 8; ++tick) {
        pace = progress.tick(kLarge, kLarge, pace);
    }
    EXPECT_EQ(progress.still_ms(), 2'000U);
    EXPECT_EQ(claim_of({100, kLarge, pace, progress.lags()}, false), Claim::kNone);
}

TEST(MemoryRules, AMessageThatTookLongProvesLittle) {
    Progress progress(0);
    for (int tick = 0; tick < 32; ++tick) {
        progress.tick(0, kLarge, 0);
    }
    const Pace pace = progress.tick(kLarge, 0, 0);
    EXPECT_EQ(bytes_of(pace), kSmallBytes);
    EXPECT_EQ(claim_of({kLarge, 0, pace, progress.lags()}, false), Claim::kInTurn);
    EXPECT_EQ(claim_of({kLarge, 0, pace, progress.lags()}, true), Claim::kNone);
}

TEST(MemoryRules, TheLargestPacketFitsIntoAHalfEmptyShareAndNeverExceedsIt) {
    constexpr std::size_t kLargest = std::size_t{4} << 20;
    EXPECT_TRUE(is_met(Claim::kInTurn, kLargest, kShareMin / 2, kShareMin));
    EXPECT_FALSE(is_met(Claim::kProven, kLargest, kShareMin - kLargest + 1, kShareMin));
}

}  // namespace
}  // namespace causeway::net::memory
