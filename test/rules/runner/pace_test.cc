// Pace against models of a server, on a clock of the test.
#include "rules/destination/pace.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace causeway::rules::pace_test {

constexpr std::size_t kItemBytes = 1'000;
constexpr std::size_t kBytesMax = 1'000 * kItemBytes;

struct PaceTest : testing::Test {
    WrittenBatch next() {
        now = std::max(now, pace.not_before());
        const std::size_t items =
            std::clamp<std::size_t>(pace.bytes() / kItemBytes, 1, pace.items(now));
        const MonoMs began_at = std::exchange(now, now + 5);
        return {began_at, now, items, items * kItemBytes};
    }
    // To a server that fails above that size. Returns how many it took.
    std::size_t write_within(std::size_t bytes_max) {
        WrittenBatch batch = next();
        batch.failed = batch.bytes > bytes_max;
        batch.delivered = batch.failed ? 0 : batch.items;
        EXPECT_FALSE(pace.note(batch));
        return batch.delivered;
    }

    MonoMs now = 1'000'000;
    Pace pace{1'000, kBytesMax};
};

TEST_F(PaceTest, OnlyARepeatedFailureHalvesAndAnOutageIsSoonForgotten) {
    write_within(0);
    EXPECT_EQ(pace.bytes(), kBytesMax);
    write_within(0);
    EXPECT_EQ(pace.bytes(), kBytesMax / 2);
    for (int i = 0; i < 100; ++i) {
        write_within(0);
    }
    for (int i = 0; i < 12; ++i) {
        EXPECT_TRUE(pace.catches_up() || pace.bytes() == kBytesMax);
        write_within(kBytesMax);
    }
    EXPECT_EQ(write_within(kBytesMax), 1'000U);
    EXPECT_FALSE(pace.catches_up());
}

TEST(Pace, AWrittenRateIsKept) {
    Pace pace{1'000, kBytesMax, 90};
    std::size_t written = 0;
    for (MonoMs now = 1'000'000; now < 1'100'000; now = std::max(now + 5, pace.not_before())) {
        const std::size_t items = pace.items(now);
        WrittenBatch batch{now, now + 5, items, items * kItemBytes};
        written += batch.delivered = items;
        pace.note(batch);
    }
    EXPECT_NEAR(static_cast<double>(written), 8'950, 100);
}

TEST_F(PaceTest, ASizeThatPassesIsFoundAndKept) {
    int failures = 0;
    std::size_t delivered = 0;
    for (int i = 0; i < 2'000; ++i) {
        const std::size_t taken = write_within(100 * kItemBytes);
        delivered += taken;
        failures += taken == 0 ? 1 : 0;
    }
    EXPECT_LE(failures, 15);
    EXPECT_GE(delivered, 2'000U * 50);
}

TEST_F(PaceTest, MostOfAQuotaIsUsedAndTheRateEndsWithIt) {
    double tokens = 100;
    std::size_t delivered = 0;
    int slowed = 0;
    for (MonoMs filled_at = now, end = now + 600'000; now < end;) {
        WrittenBatch batch = next();
        tokens = std::min(100.0, tokens + static_cast<double>(batch.began_at - filled_at) / 10);
        filled_at = batch.began_at;
        batch.delivered = std::min(batch.items, static_cast<std::size_t>(tokens));
        tokens -= static_cast<double>(batch.delivered);
        batch.failed = batch.over_quota = batch.delivered < batch.items;
        ASSERT_EQ(pace.note(batch), batch.failed);
        delivered += batch.delivered;
        slowed += batch.failed ? 1 : 0;
    }
    EXPECT_GE(delivered, 600U * 85);
    EXPECT_LE(slowed, 150);
    for (const MonoMs end = now + 41'000; now < end;) {
        write_within(kBytesMax);
    }
    EXPECT_EQ(write_within(kBytesMax), 1'000U);
    EXPECT_LE(pace.not_before(), now);
}

TEST_F(PaceTest, AQuotaOfNothingIsAFailure) {
    for (const std::size_t delivered : {50U, 0U, 0U}) {
        WrittenBatch batch = next();
        batch.delivered = delivered;
        batch.failed = batch.over_quota = true;
        EXPECT_EQ(pace.note(batch), delivered != 0);
    }
}

}  // namespace causeway::rules::pace_test
