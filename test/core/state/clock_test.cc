// What a corrected clock and a gap do to the state of a set: its dates, its expiries, its windows.
#include "core/message/clock.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/keyed/key.h"
#include "core/shadow/texts.h"
#include "core/state/table/outgoing.h"
#include "test/core/state/queue/queue_app.h"

namespace causeway::state::clock_test {
namespace {

constexpr SetMs kMinute = 60'000;
constexpr SetMs kHour = 60 * kMinute;
constexpr SetMs kDay = 24 * kHour;
constexpr SetMs kYear = 365 * kDay;

class ClockTest : public StateTest {
protected:
    ClockTest() {
        rig.pass_ms(50 * kYear);
        rig.rise();
    }
    void stay_off(SetMs ms) {
        rig.pass_ms(ms);
        rig.run(0, SetClock{rig.now() - ms, rig.machine().calendar().offset()});
        rig.step();
    }
    void correct(std::uint64_t by) {
        rig.run(0, SetClock{0, rig.machine().calendar().offset() + by});
        rig.step();
    }
    void pass(SetMs ms) { rig.pass_s(ms / 1000); }
    // Effect: a session, a retained message and a queue's message each have an hour to live.
    void fill() {
        const StreamId stream = rig.hello(1);
        rig.close(stream, rig.open(stream, "app", 1));
        Publish retained;
        retained.topic = "t";
        retained.qos = 1;
        retained.retain = true;
        retained.expiry_s = 3'600;
        rig.publish(0, retained, "x");
        q.define({.retention_s = 3'600});
        q.send("a");
    }
    std::uint64_t held() {
        const Statistics statistics = rig.statistics();
        return statistics.sessions + statistics.retained_messages + q.counts().messages;
    }

    QueueApp q{rig, "q"};
};
CAUSEWAY_STATE_TESTS_OF(SetsClock, ClockTest);

TEST_P(SetsClock, WhatExpiredInAGapEndsTenMinutesLater) {
    fill();
    stay_off(kDay);
    pass(9 * kMinute);
    EXPECT_EQ(held(), 3U);
    pass(2 * kMinute);
    EXPECT_EQ(held(), 0U);
}

TEST_P(SetsClock, WhatAWrongClockSeemedToEndLivesItsWholeTime) {
    fill();
    stay_off(kYear);
    correct(-kYear);
    pass(59 * kMinute);
    EXPECT_EQ(held(), 3U);
    pass(2 * kMinute);
    EXPECT_EQ(held(), 0U);
    EXPECT_EQ(rig.machine().next_timer(), 0U);
}

TEST_P(SetsClock, WhatIsMadeDuringTheDoubtExpiresOnTime) {
    stay_off(kDay);
    q.define({.retention_s = 60});
    q.send("a");
    pass(kMinute + 1'000);
    EXPECT_EQ(q.counts().messages, 0U);
}

TEST_P(SetsClock, ARetainedMessageThatWasPutOffDoesNotTakeItsSuccessorAlong) {
    fill();
    stay_off(kDay);
    rig.publish("t", "for ever", 1, true);
    pass(kHour);
    EXPECT_EQ(rig.statistics().retained_messages, 1U);
}

TEST_P(SetsClock, WhatIsKeptForARewindOutlastsAWrongClock) {
    q.define({.rewind_s = 3'600});
    q.send("a");
    q.drain();
    stay_off(kYear);
    correct(-kYear);
    pass(30 * kMinute);
    EXPECT_EQ(q.counts().kept, 1U);
    pass(31 * kMinute);
    EXPECT_EQ(q.counts().kept, 0U);
}

TEST_P(SetsClock, AMessageKeepsTheDateAtWhichItWasSentAndItsLeaseItsLength) {
    const DateMs sent_on = rig.now();
    q.send("a");
    pass(1'000);
    correct(kYear);
    const mq::Held leased = q.one();
    EXPECT_EQ(leased.sent_at, sent_on);
    EXPECT_EQ(leased.first_received_at, rig.now() + kYear);
    correct(kYear);
    EXPECT_TRUE(q.receive().empty());
}

TEST_P(SetsClock, OnlyTheLeaderSetsItAndOnlyAtItsLevel) {
    EXPECT_EQ(rig.run(rig.hello(1), SetClock{0, kDay}).code, ResultCode::kInvalid);
    Rig older(GetParam());
    EXPECT_EQ(older.run(0, SetClock{0, kDay}).code, ResultCode::kInvalid);
}

TEST(BetweenSets, AnExpiryKeepsItsDateWhateverTheirTimesAre) {
    Calendar ahead;
    ahead.change(51 * kYear, 0, -kYear);
    Outgoing message;
    message.expires_at = 51 * kYear + kMinute;
    const PeerItem item = peer_item_of(message, PeerItemKind::kMessage, ahead);
    EXPECT_EQ(outgoing_of(item, {}, 50 * kYear).expires_at, 50 * kYear + kMinute);
}

TEST(ACommand, TellsItsDeviceTheDateAtWhichItExpires) {
    Calendar calendar;
    calendar.change(kYear + 1, 0, kDay);
    shadow::CommandRow row;
    row.made_at = kYear;
    row.order.expiry_s = 60;
    EXPECT_NE(
        shadow::request_json("id", row, calendar).find(std::to_string(kYear + kDay + kMinute)),
        std::string::npos);
}

// One key of a rule with memory.
class AKey : public ::testing::Test {
protected:
    void observe(keyed::StatefulFunction function, const keyed::Window& window = {}) {
        keyed::Observation one;
        one.budget = {10, 1U << 20U, kDay};
        one.at = calendar.date(now);
        one.window = window;
        one.inputs = {{1, function, window.size == 0 ? kHour : 0, true, true, {}, "1"}};
        keep(keyed::apply_observation(row, one, now, totals, calendar));
    }
    void count() { observe(keyed::StatefulFunction::kCount, {kMinute, kMinute}); }
    void pass(SetMs ms) {
        for (now += ms; !row.empty() && due <= now;) {
            keep(keyed::fire_due_timers(row, {}, "", now, totals, calendar));
        }
    }
    void keep(const keyed::KeyChange& change) {
        row = change.encoded_state;
        due = change.next_due_at;
        recalls.insert(recalls.end(), change.deferred_runs.begin(), change.deferred_runs.end());
    }
    void correct(std::uint64_t by) { calendar.change(now, 0, calendar.offset() + by); }

    Calendar calendar;
    SetMs now = 50 * kYear;
    std::string row;
    SetMs due = 0;
    keyed::RuleStateTotals totals;
    std::vector<keyed::DeferredRun> recalls;
};

TEST_F(AKey, IsSilentForItsWholePeriodWhateverTheClockDoes) {
    observe(keyed::StatefulFunction::kAbsentFor);
    for (const std::uint64_t by : {kYear, -(2 * kYear)}) {
        correct(by);
        pass(29 * kMinute);
        keep(keyed::fire_due_timers(row, {}, "", now, totals, calendar));
    }
    EXPECT_TRUE(recalls.empty());
    pass(2 * kMinute);
    ASSERT_EQ(recalls.size(), 1U);
    EXPECT_EQ(recalls[0].at, now - kYear);
}

TEST_F(AKey, KeepsItsCounterThroughAStartWithAWrongClock) {
    observe(keyed::StatefulFunction::kCounter);
    now += kYear;
    calendar.change(now, now - kYear, 0);
    pass(kMinute);
    correct(-kYear);
    pass(kDay - 2 * kMinute);
    EXPECT_FALSE(row.empty());
    pass(kMinute);
    EXPECT_TRUE(row.empty());
}

TEST_F(AKey, OpensNoWindowAgainAfterAShortStepBack) {
    for (int minute = 0; minute < 15; ++minute) {
        if (minute == 5) {
            correct(-(5 * kMinute));
        }
        count();
        pass(kMinute);
    }
    ASSERT_EQ(recalls.size(), 10U);
    for (std::size_t i = 0; i < recalls.size(); ++i) {
        EXPECT_EQ(recalls[i].window_end, 50 * kYear + (i + 1) * kMinute);
        EXPECT_EQ(recalls[i].results.at(0).summary.count, i == 5 ? 6U : 1U);
    }
}

TEST_F(AKey, EndsTheWindowsOfAWrongYearAndGoesOnWithTheRightOne) {
    count();
    correct(-kYear);
    count();
    pass(kMinute);
    ASSERT_EQ(recalls.size(), 2U);
    EXPECT_EQ(recalls[0].window_end, 50 * kYear + kMinute);
    EXPECT_EQ(recalls[1].window_end, 49 * kYear + kMinute);
}

}  // namespace
}  // namespace causeway::state::clock_test
