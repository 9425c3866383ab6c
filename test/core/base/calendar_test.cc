// A set's calendar: dates, gaps, and when lifetimes end.
#include "core/base/calendar.h"

#include <gtest/gtest.h>

namespace causeway::calendar_test {
namespace {

constexpr SetMs kHour = 3'600'000;
constexpr SetMs kDay = 24 * kHour;
constexpr SetMs kStart = 20'000 * kDay;

TEST(Calendar, ACorrectionChangesOnlyLaterDatesAndAgesNothing) {
    Calendar calendar;
    calendar.change(kStart, 0, 30 * kDay);
    calendar.change(kStart + kHour, 0, -kDay);
    EXPECT_EQ(calendar.date(0), 0U);
    EXPECT_EQ(calendar.date(kStart - 1), kStart - 1);
    EXPECT_EQ(calendar.date(kStart + 1), kStart + 1 + 30 * kDay);
    EXPECT_EQ(calendar.date(kStart + kHour), kStart + kHour - kDay);
    EXPECT_EQ(calendar.end_of(kStart - 1, kStart + kDay), kStart + kDay);
    EXPECT_EQ(calendar.downtime_since(0), 0U);
}

TEST(Calendar, ADateThatWasSkippedIsThatOfASetWhichIsNotCorrectedYet) {
    Calendar calendar;
    calendar.change(kStart, 0, 30 * kDay);
    EXPECT_EQ(calendar.time_of(kStart + kHour), kStart + kHour);
    EXPECT_EQ(calendar.time_of(kStart + 30 * kDay + kHour), kStart + kHour);
    EXPECT_EQ(calendar.past_time_of(kStart + 29 * kDay, kStart + 5), kStart + 5);
}

TEST(Calendar, AGapCountsOnceItsDoubtIsOver) {
    Calendar calendar;
    const SetMs back = kStart + 8 * kDay;
    calendar.change(back, kStart, 0);
    EXPECT_EQ(calendar.end_of(kStart - 1), kStart - 1);
    EXPECT_EQ(calendar.end_of(kStart + 5), back + 5);
    EXPECT_EQ(calendar.end_of(kStart + kDay), back + Calendar::kDoubtMs);
    EXPECT_EQ(calendar.end_of(kStart, kStart + 9 * kDay), kStart + 9 * kDay);
    EXPECT_EQ(calendar.end_of(back, back + 5), back + 5);
    EXPECT_EQ(calendar.downtime_since(kStart - kDay), 8 * kDay);
    EXPECT_EQ(calendar.downtime_since(back), 0U);
}

TEST(Calendar, AShortStopAndARepeatAreNoGaps) {
    Calendar calendar;
    calendar.change(kStart + Calendar::kGapMinMs - 1, kStart, 0);
    EXPECT_EQ(calendar, Calendar{});
    calendar.change(kStart + kDay, kStart, 0);
    calendar.change(kStart + kDay + 5, kStart, 0);
    EXPECT_EQ(calendar.downtime_since(0), kDay);
}

TEST(Calendar, OnlyAStepBackDuringTheDoubtVoidsAGap) {
    Calendar early;
    early.change(kStart + 365 * kDay, kStart, 0);
    Calendar late = early;
    early.change(kStart + 365 * kDay + 5, 0, -(364 * kDay));
    EXPECT_EQ(early.end_of(kStart, kStart + 2 * kDay), kStart + 366 * kDay);
    late.change(kStart + 365 * kDay + Calendar::kDoubtMs, 0, -(364 * kDay));
    EXPECT_EQ(late.void_since(0), 0U);
}

TEST(Calendar, AClockThatComesRightAcrossARestartMakesNoRealGap) {
    Calendar calendar;
    calendar.change(kStart, 0, -(30 * kDay));
    calendar.change(kStart + kDay, kStart + kHour, calendar.offset());
    EXPECT_EQ(calendar.void_since(0), 0U) << "a shorter gap is a real one";
    calendar.change(kStart + 32 * kDay, kStart + kDay + kHour, calendar.offset());
    EXPECT_EQ(calendar.void_since(0), 30 * kDay);
}

TEST(Calendar, ItIsBoundedAndForgetsNoDowntime) {
    Calendar calendar;
    SetMs now = kStart;
    for (SetMs night = 0; night < 500; ++night) {
        now += kDay;
        calendar.change(now, now - 12 * kHour, night % 7 * 3'000);
        ASSERT_LE(calendar.changes.size(), Calendar::kChangesMax);
        ASSERT_EQ(calendar.date(now), now + night % 7 * 3'000);
        for (SetMs days = 0; days <= night; days += 3) {
            ASSERT_GE(calendar.downtime_since(now - days * kDay), days * 12 * kHour);
        }
    }
    EXPECT_EQ(calendar.downtime_since(now - 7 * kDay), kHour * 7 * 12);
}

}  // namespace
}  // namespace causeway::calendar_test
