// How a replica tells a correction of the clock from time that has passed.
#include "cluster/sets/timekeeper.h"

#include <gtest/gtest.h>

namespace causeway::node::timekeeper_test {
namespace {

constexpr SetMs kDay = 86'400'000;
constexpr SetMs kTime = 20'000 * kDay;

Timekeeper having_seen(DateMs clock, std::uint32_t level = kLevelOfTwoTimes) {
    Timekeeper keeper(0);
    keeper.observe_applied_state(kTime, {}, level, {0, clock});
    return keeper;
}

TEST(Timekeeper, WhoSawTheSetRunTakesAClockAheadForACorrection) {
    Timekeeper keeper = having_seen(kTime);
    const ClockReading clock{1'000, kTime + kDay};
    ASSERT_EQ(keeper.estimate_set_time(clock), kTime + 1'000);
    EXPECT_EQ(keeper.correction_for_new_leader(kTime + 1'000, clock), std::nullopt);
    EXPECT_EQ(keeper.correction_if_due(kTime + 1'000, clock), std::nullopt);
    EXPECT_EQ(keeper.correction_if_due(kTime + 4'000, {4'000, kTime + 4'000 + kDay}),
              (SetClock{0, kDay}));
    EXPECT_EQ(keeper.date(kTime + 5'000), kTime + 5'000 + kDay);
}

TEST(Timekeeper, WhoDidNotTakesItForAGap) {
    Timekeeper keeper = having_seen(kTime + kDay);
    ASSERT_EQ(keeper.estimate_set_time({0, kTime + kDay}), kTime + kDay);
    EXPECT_EQ(keeper.correction_for_new_leader(kTime + kDay, {0, kTime + kDay}),
              (SetClock{kTime, 0}));
}

TEST(Timekeeper, NeitherAMomentNorTheErrorOfTheClocksIsCorrected) {
    Timekeeper keeper = having_seen(kTime);
    EXPECT_EQ(keeper.correction_if_due(kTime, {0, kTime - kDay}), std::nullopt);
    for (MonoMs now = 1'000; now < 20'000; now += 1'000) {
        EXPECT_EQ(keeper.correction_if_due(kTime + now, {now, kTime + now + 5'000, 4'000}),
                  std::nullopt);
    }
}

TEST(Timekeeper, AnIdleSetHasAnEntryEveryFiveMinutes) {
    Timekeeper keeper = having_seen(kTime);
    int entries = 0;
    for (MonoMs now = 0; now <= 3'600'000; now += 1'000) {
        entries += keeper.correction_if_due(kTime + now, {now, kTime + now}) ? 1 : 0;
    }
    EXPECT_EQ(entries, 12);
}

TEST(Timekeeper, ASetThatAnOlderProgramLeftAheadIsToldOfAndHealedAtItsLevel) {
    const DateMs date = kTime - 365 * kDay;
    Timekeeper keeper = having_seen(date, kLevelOfTwoTimes - 1);
    EXPECT_EQ(keeper.correction_for_new_leader(kTime, {0, date}), std::nullopt);
    EXPECT_EQ(keeper.warnings(kTime, {0, date}).date_ahead_of_clock_ms, 365 * kDay);
    keeper.observe_applied_state(kTime, {}, kLevelOfTwoTimes, {0, date});
    EXPECT_EQ(keeper.correction_if_due(kTime, {0, date}), std::nullopt);
    EXPECT_EQ(keeper.correction_if_due(kTime + 3'000, {3'000, date + 3'000}),
              (SetClock{0, date - kTime}));
}

}  // namespace
}  // namespace causeway::node::timekeeper_test
