// The work that a set saves when many devices leave and come back, and what older levels replay.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/message/level.h"
#include "core/state/session/paced_disconnects.h"
#include "core/state/table/tables.h"
#include "test/core/state/rig.h"

namespace causeway::state::storms_test {

using ::testing::ElementsAre;
using ::testing::SizeIs;

class StormTest : public StateTest {
protected:
    void set_level(std::uint32_t level, bool wills_skip_rules = false) {
        rig.limits(StateLimits{.level = level, .wills_skip_rules = wills_skip_rules});
    }
    Open with_will(std::string_view client) {
        Open open;
        open.client_id = client;
        open.nonce = ++nonce;
        open.will = WillView{"will", body, 0, 0, 1, true};
        return open;
    }
    // Each of so many new streams gets 100 sessions, in one entry.
    std::vector<StreamId> populate(std::size_t count) {
        std::vector<StreamId> streams;
        while (streams.size() < count) {
            streams.push_back(rig.hello(++nonce));
            std::vector<std::string> opens(100);
            for (std::string& open : opens) {
                open = rig.numbered(streams.back(), with_will("d" + std::to_string(nonce)));
            }
            rig.entry(opens);
        }
        return streams;
    }
    // In one entry, so many clients with a will come, and in the next they send DISCONNECT.
    void come_and_leave(std::uint64_t count) {
        std::vector<std::string> commands;
        commands.reserve(count);
        for (std::uint64_t i = 0; i < count; ++i) {
            commands.push_back(rig.numbered(s, with_will("leaves" + std::to_string(i))));
        }
        rig.entry(commands);
        commands.clear();
        for (const CommandResult& result : rig.outputs(s).results) {
            OpenAnswer answer;
            ASSERT_TRUE(decode(result.detail, answer));
            commands.push_back(rig.numbered(s, Close{answer.epoch, CloseReason::kNormal, {}}));
        }
        rig.entry(commands);
    }
    int steps_until_done() {
        int steps = 0;
        for (; rig.machine().has_work() && steps < 1'000; ++steps) {
            rig.step();
        }
        return steps;
    }

    std::uint64_t nonce = 10;
    std::string body = make_body("", "gone");
    StreamId s = rig.hello(1);
};

CAUSEWAY_STATE_TESTS_OF(Storms, StormTest);

TEST_P(Storms, AWillThatNoRuleCanWantIsPublishedAndMakesNoItem) {
    const StreamId watcher = rig.hello(2);
    const std::uint64_t watch = rig.open(watcher, "watcher", 9);
    rig.subscribe(watcher, watch, "will", 0);
    const auto items_of_a_will = [&](std::uint32_t level, bool skip) {
        set_level(level, skip);
        rig.close(s, rig.open(s, with_will("c")).epoch);
        EXPECT_THAT(rig.delivered(watcher), ElementsAre("9 n0 q0 will=gone"));
        return rig.out().self_items.size();
    };
    EXPECT_EQ(items_of_a_will(5, true), 1U);
    EXPECT_EQ(items_of_a_will(12, false), 1U);
    EXPECT_EQ(items_of_a_will(12, true), 0U);
    EXPECT_EQ(rig.counters().self_made, 2U);
}

TEST_P(Storms, ATopicWithoutARetainedMessageMakesNoWork) {
    set_level(kLevelServedMin);
    rig.publish("large", std::string(kReplayAtOnceBytes, 'x'), 0, true);
    rig.publish("kept", "1", 0, true);
    const std::uint64_t first = rig.open(s, "first", 1);
    const std::uint64_t second = rig.open(s, "second", 2);
    // The first of the entry takes all that it may replay.
    const auto makes_work = [&](std::string_view filter) {
        rig.settle();
        rig.run(s, NextPage{first});
        Subscribe large{first, {}};
        large.filters.emplace_back().filter = "large";
        Subscribe other{second, {}};
        other.filters.emplace_back().filter = filter;
        rig.entry({rig.numbered(s, large), rig.numbered(s, other)});
        EXPECT_THAT(rig.delivered(s), SizeIs(1));
        const std::string prefix = key_of(Table::kWork);
        int rows = 0;
        rig.kv().scan(prefix, after_prefix(prefix), [&](std::string_view, std::string_view row) {
            rows += row.find(filter) == std::string_view::npos ? 0 : 1;
            return true;
        });
        return rows != 0;
    };
    EXPECT_FALSE(makes_work("none"));
    EXPECT_TRUE(makes_work("kept"));
    rig.step();
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n0 q0 kept=1 retain"));
}

TEST_P(Storms, OneWalkServesAllDeadStreams) {
    const auto steps_after_deaths = [&](std::uint32_t level) {
        set_level(level);
        for (const StreamId stream : populate(4)) {
            rig.gateway_down(stream);
        }
        return steps_until_done();
    };
    populate(6);
    EXPECT_GE(steps_after_deaths(5), 4 * 600 / 256);
    EXPECT_EQ(rig.statistics().sessions, 600U);
    EXPECT_EQ(steps_after_deaths(12), 1000 / 256 + 1);
    EXPECT_EQ(rig.statistics().sessions, 600U);
    EXPECT_EQ(rig.counters().self_made, 800U);
}

TEST_P(Storms, AStreamThatDiesBehindTheWalkGetsAnother) {
    for (const std::uint32_t began_at : {5U, 12U}) {
        set_level(began_at);
        const std::vector<StreamId> streams = populate(4);
        rig.gateway_down(streams.back());
        rig.step();
        set_level(12);
        rig.gateway_down(streams.front());
        rig.settle();
        EXPECT_EQ(rig.statistics().sessions, began_at == 12 ? 400U : 200U);
    }
}

TEST_P(Storms, StepsEndTheConnectionsOfAFleetThatDisconnectsAtOnce) {
    set_level(12);
    come_and_leave(1'000);
    EXPECT_EQ(rig.statistics().sessions, 0U);
    set_level(kLevelServedMin);
    come_and_leave(PacedDisconnects::kImmediateDisconnectsPerEntryMax);
    EXPECT_EQ(rig.statistics().sessions, 0U);
    come_and_leave(1'000);
    EXPECT_THAT(rig.outputs(s).results, SizeIs(1'000));
    EXPECT_EQ(rig.statistics().sessions,
              1'000 - PacedDisconnects::kImmediateDisconnectsPerEntryMax);
    EXPECT_GE(steps_until_done(), 15) << "a step ends 64";
    EXPECT_EQ(rig.statistics().sessions, 0U);
    EXPECT_EQ(rig.counters().self_made, 0U);
}

TEST_P(Storms, ASteadyComingAndGoingLeavesNoGrowingBacklogWithoutAnyStep) {
    set_level(kLevelServedMin);
    come_and_leave(100);
    const std::uint64_t waiting = rig.statistics().sessions;
    for (int i = 0; i < 120; ++i) {
        const std::uint64_t epoch = rig.open(s, with_will("once" + std::to_string(i))).epoch;
        rig.close(s, epoch, CloseReason::kNormal);
    }
    EXPECT_EQ(rig.statistics().sessions, waiting);
    EXPECT_EQ(steps_until_done(), 2);
    EXPECT_EQ(rig.statistics().sessions, 0U);
    EXPECT_EQ(rig.counters().self_made, 0U);
}

TEST_P(Storms, AMemberOfASharedSubscriptionLeavesAtOnceAmongAFleet) {
    set_level(kLevelServedMin);
    const auto member = [&](std::string_view client) {
        Open open = with_will(client);
        open.session_expiry_interval_s = 60;
        return rig.open(s, open).epoch;
    };
    const std::uint64_t joined = member("joins");
    rig.subscribe(s, joined, "$share/g/t", 1);
    const std::uint64_t earlier = member("resumes");
    rig.subscribe(s, earlier, "$share/g/t", 1);
    rig.close(s, earlier, CloseReason::kNormal);
    const std::uint64_t resumed = member("resumes");
    const std::uint64_t former = member("unsubscribes");
    rig.subscribe(s, former, "$share/g/t", 1);
    rig.unsubscribe(s, former, "$share/g/t");
    come_and_leave(1'000);
    const std::uint64_t attached = rig.statistics().attached;
    for (const std::uint64_t epoch : {joined, resumed, former}) {
        EXPECT_EQ(rig.close(s, epoch, CloseReason::kNormal), ResultCode::kOk);
    }
    EXPECT_EQ(rig.statistics().attached, attached - 2);
    rig.settle();
    EXPECT_EQ(rig.statistics().attached, 0U);
    EXPECT_EQ(rig.counters().self_made, 0U);
}

TEST_P(Storms, TheDisconnectOfAConnectionThatWasTakenOverEndsNoOtherAmongAFleet) {
    set_level(kLevelServedMin);
    const std::uint64_t taken_over = rig.open(s, "twice", ++nonce);
    const std::uint64_t owner = rig.open(s, "twice", ++nonce);
    come_and_leave(1'000);
    EXPECT_EQ(rig.close(s, taken_over, CloseReason::kNormal), ResultCode::kOk);
    rig.settle();
    EXPECT_EQ(rig.statistics().attached, 1U);
    EXPECT_EQ(rig.close(s, taken_over, CloseReason::kNormal), ResultCode::kStale);
    EXPECT_EQ(rig.close(s, owner, CloseReason::kNormal), ResultCode::kOk);
    EXPECT_EQ(rig.statistics().attached, 0U);
}

TEST_P(Storms, AStaleCloseIsNotRemembered) {
    const auto repeated = [&](std::uint32_t level) {
        set_level(level);
        const std::string close = rig.numbered(s, Close{77, CloseReason::kLost, {}});
        rig.entry({close});
        EXPECT_EQ(rig.outputs(s).results.at(0).code, ResultCode::kStale);
        rig.entry({close});
        return rig.outputs(s).results.at(0).code;
    };
    EXPECT_EQ(repeated(12), ResultCode::kStale);
    EXPECT_EQ(repeated(kLevelServedMin), ResultCode::kOk);
}

TEST_P(Storms, RetainedMessagesPassTheStepsThatEndAFleet) {
    rig.publish("large", std::string(kReplayAtOnceBytes, 'x'), 0, true);
    rig.publish("kept", "1", 0, true);
    set_level(kLevelServedMin);
    Subscribe large{rig.open(s, "first", ++nonce), {}};
    large.filters.emplace_back().filter = "large";
    Subscribe other{rig.open(s, "second", ++nonce), {}};
    other.filters.emplace_back().filter = "kept";
    come_and_leave(1'000);
    rig.entry({rig.numbered(s, large), rig.numbered(s, other)});
    rig.step();
    EXPECT_THAT(rig.delivered(s), SizeIs(1));
}

TEST_P(Storms, ADisconnectThatWaitsCancelsTheWillThoughItsClientReturnsOrItsGatewayDies) {
    set_level(kLevelServedMin);
    const StreamId other = rig.hello(2);
    rig.gateway_down(rig.hello(3));  // So the walk for dead streams comes first.
    come_and_leave(600);
    Open again = with_will("leaves599");
    again.clean_start = true;
    rig.open(other, again);
    rig.gateway_down(s);
    rig.settle();
    EXPECT_EQ(rig.statistics().attached, 1U);
    EXPECT_EQ(rig.statistics().retained_messages, 0U);
    EXPECT_EQ(rig.counters().self_made, 0U);
}

}  // namespace causeway::state::storms_test
