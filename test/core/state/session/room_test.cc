// What inboxes have room for, what makes way, and who hears of it.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/table/item.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace room_test {

using ::testing::ElementsAre;
using ::testing::SizeIs;

constexpr std::uint64_t kMiB = 1U << 20;

class RoomTest : public StateTest {
protected:
    StreamId s = rig.hello(1);

    void inbox_limit(std::uint64_t messages, std::uint32_t level = kLevel) {
        StateLimits limits;
        limits.level = level;
        limits.inbox.messages_max = messages;
        rig.limits(limits);
    }
    // A session that subscribes and leaves.
    void away(std::string_view client, std::string_view filter) {
        const std::uint64_t epoch = rig.open(s, client, 1);
        rig.subscribe(s, epoch, filter, 1);
        rig.close(s, epoch);
    }
    void publish_numbers(int from, int to) {
        std::vector<std::string> commands;
        for (int i = from; i <= to; ++i) {
            commands.push_back(rig.publish_command("t", std::to_string(i), 1));
        }
        rig.entry(commands);
    }
};

CAUSEWAY_STATE_TESTS_OF(Room, RoomTest);
CAUSEWAY_STATE_TESTS_OF(Dropped, RoomTest);

TEST_P(Room, ALoweredLimitIsReachedInBoundedParts) {
    away("c", "t");
    publish_numbers(1, 900);
    inbox_limit(100);
    rig.publish("t", "901");
    EXPECT_EQ(rig.statistics().inbox_messages, 645U) << "256 made way for one";
    rig.publish("t", "902");
    rig.publish("t", "903");
    rig.publish("t", "904");
    EXPECT_EQ(rig.statistics().inbox_messages, 100U);
    rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), SizeIs(100));
    EXPECT_EQ(rig.delivered(s).back(), "2 n904 q1 t=904");
}

// Who has little keeps it, whatever others have left behind.
TEST_P(Room, AtLevel21OneInboxTakesNearlyAllOfTheBoundAndMakesWayForOthers) {
    StateLimits limits;
    limits.level = kLevelOfOnePool - 1;
    limits.inbox.bytes_max = 100 * kMiB;
    limits.all_inboxes_bytes_max = 24 * kMiB;
    rig.limits(limits);
    away("greedy", "a");
    away("late", "b");
    const std::string payload(kMiB, 'x');
    rig.entry(std::vector(22, rig.publish_command("a", payload, 1)));
    rig.entry(std::vector(4, rig.publish_command("b", payload, 1)));
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    rig.publish("a", payload);
    EXPECT_EQ(rig.statistics().inbox_messages, 18U + 4U);
    EXPECT_EQ(rig.machine().disk_use().inboxes / kMiB, 18U + 4U);
}

TEST_P(Room, AtOlderLevelsAnInboxTakesHalfOfTheBound) {
    StateLimits limits;
    limits.level = 12;
    limits.inbox.bytes_max = 100 * kMiB;
    limits.all_inboxes_bytes_max = 60 * kMiB;
    rig.limits(limits);
    away("greedy", "a");
    away("late", "b");
    away("small", "c");
    const std::string payload(kMiB, 'x');
    for (int i = 0; i < 35; ++i) {
        rig.publish("a", payload);
    }
    EXPECT_EQ(rig.statistics().inbox_messages, 29U) << "no more than what is left for the others";
    for (int i = 0; i < 20; ++i) {
        rig.publish("b", payload);
    }
    EXPECT_EQ(rig.statistics().inbox_messages, 29U + 15U);
    rig.publish("c", "x");
    rig.open(s, "small", 2);
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n1 q1 c=x"));
    EXPECT_LE(rig.statistics().inbox_bytes, 60 * kMiB);
}

// What is retained is not lost by waiting: it goes into the inbox as fast as that is emptied.
TEST_P(Room, RetainedMessagesWaitForIt) {
    inbox_limit(10);
    for (int i = 100; i < 150; ++i) {
        rig.publish("r/" + std::to_string(i), "x", 1, true);
    }
    Open command;
    command.client_id = "c";
    command.nonce = 1;
    command.receive_maximum = 4;
    command.session_expiry_interval_s = 3600;
    std::uint64_t epoch = rig.open(s, command).epoch;
    std::vector<std::string> got;
    const auto take = [&] {
        for (const Delivery& delivery : rig.outputs(s).deliveries) {
            got.push_back(std::string(rig.outputs(s).messages.at(delivery.message).topic.view()));
        }
    };
    rig.subscribe(s, epoch, "r/#", 1);
    take();
    EXPECT_FALSE(rig.machine().has_work()) << "nothing to do before it acknowledges";
    for (std::uint64_t n = 1; n <= 50; ++n) {
        if (n == 20) {
            got.resize(n - 1);  // The rest is sent again.
            rig.close(s, epoch);
            command.nonce = 2;
            epoch = rig.open(s, command).epoch;
            take();
        }
        rig.ack(s, {{epoch, n, n}});
        take();
        while (rig.machine().has_work()) {
            rig.step();
            take();
        }
    }
    ASSERT_THAT(got, SizeIs(50));
    EXPECT_EQ(got.front(), "r/100");
    EXPECT_EQ(got.back(), "r/149");
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    EXPECT_EQ(rig.statistics().parked_work, 0U);
}

// A filter with nothing retained, asked for when there is some room, changes nothing for them.
TEST_P(Room, RetainedMessagesWaitThroughOtherSubscriptions) {
    inbox_limit(10);
    for (int i = 100; i < 130; ++i) {
        rig.publish("r/" + std::to_string(i), "x", 1, true);
    }
    const std::uint64_t epoch = rig.open(s, "c", 1);
    std::size_t got = 0;
    const auto settle = [&] {
        got += rig.delivered(s).size();
        while (rig.machine().has_work()) {
            rig.step();
            got += rig.delivered(s).size();
        }
    };
    rig.subscribe(s, epoch, "r/#", 1);
    settle();
    ASSERT_EQ(rig.statistics().parked_work, 1U);
    rig.ack(s, {{epoch, 1, 1}});
    settle();
    rig.subscribe(s, epoch, "nothing", 1);
    settle();
    for (std::uint64_t n = 2; n <= 30; ++n) {
        rig.ack(s, {{epoch, n, n}});
        settle();
    }
    EXPECT_EQ(got, 30U);
    EXPECT_EQ(rig.statistics().parked_work, 0U);
}

// Who asks again and again while its inbox is full leaves no more behind than who asks once.
TEST_P(Room, RetainedMessagesWaitOnceForEachSubscription) {
    inbox_limit(10);
    for (int i = 100; i < 130; ++i) {
        rig.publish("r/" + std::to_string(i), "x", 1, true);
    }
    const std::uint64_t epoch = rig.open(s, "c", 1);
    const auto request = [&](std::string_view filter) {
        Subscribe command;
        command.epoch = epoch;
        command.filters.push_back(SubscriptionRequest{filter, 0, 1, false, false, 0});
        return rig.numbered(s, command);
    };
    rig.subscribe(s, epoch, "r/#", 1);
    rig.settle();
    for (int i = 0; i < 5; ++i) {
        rig.subscribe(s, epoch, "r/#", 1);
        rig.settle();
    }
    EXPECT_EQ(rig.statistics().parked_work, 1U);
    rig.entry({request("r/#"), request("r/#"), request("r/#")});
    rig.settle();
    EXPECT_EQ(rig.statistics().parked_work, 1U) << "in one entry, too";
    rig.subscribe(s, epoch, "r/+", 1);
    rig.settle();
    EXPECT_EQ(rig.statistics().parked_work, 2U);
    rig.unsubscribe(s, epoch, "r/+");
    EXPECT_EQ(rig.statistics().parked_work, 1U);
    std::size_t got = 0;
    for (std::uint64_t n = 1; n <= 40; ++n) {
        rig.ack(s, {{epoch, n, n}});
        got += rig.delivered(s).size();
        while (rig.machine().has_work()) {
            rig.step();
            got += rig.delivered(s).size();
        }
    }
    EXPECT_EQ(got, 30U) << "all of them once more, behind the ten";
    EXPECT_EQ(rig.statistics().parked_work, 0U);
}

TEST_P(Room, RetainedMessagesWaitForNoSessionThatEnded) {
    inbox_limit(10);
    for (int i = 100; i < 150; ++i) {
        rig.publish("r/" + std::to_string(i), "x", 1, true);
    }
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "r/#", 1);
    EXPECT_EQ(rig.statistics().parked_work, 1U);
    rig.close(s, epoch);
    rig.pass_s(3600);
    rig.settle();
    EXPECT_EQ(rig.statistics().sessions, 0U);
    EXPECT_EQ(rig.statistics().parked_work, 0U);
}

TEST_P(Room, LossesAreNamedByClient) {
    inbox_limit(1);
    away("a", "t");
    away("b", "t");
    publish_numbers(1, 1);
    EXPECT_TRUE(rig.out().losses.empty());
    publish_numbers(2, 4);
    ASSERT_THAT(rig.out().losses.rows, SizeIs(2));
    EXPECT_EQ(rig.out().losses.rows[0].whose, "a");
    EXPECT_EQ(rig.out().losses.rows[0].count, 3U);
    EXPECT_EQ(rig.out().losses.rows[1].count, 3U);
}

// A client that wants to know subscribes to it; any version of MQTT will do.
TEST_P(Dropped, IsToldInThePlaceOfWhatWasDropped) {
    inbox_limit(2);
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "t", 1);
    rig.subscribe(s, epoch, "$SYS/session/dropped", 0);
    rig.close(s, epoch);
    publish_numbers(1, 5);
    const std::uint64_t second = rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s),
                ElementsAre("2 n0 q0 $SYS/session/dropped=3", "2 n4 q1 t=4", "2 n5 q1 t=5"));
    rig.close(s, second);
    const std::uint64_t third = rig.open(s, "c", 3);
    EXPECT_THAT(rig.delivered(s),
                ElementsAre("3 n0 q0 $SYS/session/dropped=3", "3 n4 q1 t=4 dup", "3 n5 q1 t=5 dup"))
        << "it may not have come";
    publish_numbers(6, 6);
    rig.ack(s, {{third, 4, 5}});
    rig.publish("t", "7");
    EXPECT_THAT(rig.delivered(s), ElementsAre("3 n0 q0 $SYS/session/dropped=1", "3 n6 q1 t=7"));
    rig.ack(s, {{third, 6, 6}});
    rig.close(s, third);
    rig.publish("t", "8");
    rig.open(s, "c", 4);
    EXPECT_THAT(rig.delivered(s), ElementsAre("4 n7 q1 t=8"));
}

// It comes behind what is in flight: an acknowledgement of that says nothing about it.
TEST_P(Dropped, IsToldAgainUnlessSomethingBehindItWasAcknowledged) {
    inbox_limit(2);
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "t", 1);
    rig.subscribe(s, epoch, "$SYS/session/dropped", 0);
    publish_numbers(1, 3);  // the third has no room beside those in flight
    rig.ack(s, {{epoch, 1, 1}});
    rig.publish("t", "4");
    EXPECT_THAT(rig.delivered(s), ElementsAre("1 n0 q0 $SYS/session/dropped=1", "1 n3 q1 t=4"));
    rig.ack(s, {{epoch, 2, 2}});
    rig.close(s, epoch);
    const std::uint64_t second = rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n0 q0 $SYS/session/dropped=1", "2 n3 q1 t=4 dup"));
    rig.ack(s, {{second, 3, 3}});
    rig.close(s, second);
    rig.publish("t", "5");
    rig.open(s, "c", 3);
    EXPECT_THAT(rig.delivered(s), ElementsAre("3 n4 q1 t=5"));
}

TEST_P(Dropped, IsToldToWhoAsksOnTheSameConnection) {
    inbox_limit(1);
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "t", 1);
    rig.close(s, epoch);
    publish_numbers(1, 3);
    const std::uint64_t second = rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n3 q1 t=3"));
    rig.subscribe(s, second, "$SYS/session/dropped", 0);
    rig.ack(s, {{second, 3, 3}});
    rig.publish("t", "4");
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n0 q0 $SYS/session/dropped=2", "2 n4 q1 t=4"));
}

TEST_P(Dropped, BearsTheIdentifiersOfItsSubscriptions) {
    inbox_limit(1);
    const std::uint64_t epoch = rig.open(s, "c", 1);
    Subscribe command;
    command.epoch = epoch;
    command.filters.push_back(SubscriptionRequest{"$SYS/session/dropped", 7, 0, false, false, 0});
    command.filters.push_back(SubscriptionRequest{"$SYS/#", 8, 0, false, false, 0});
    command.filters.push_back(SubscriptionRequest{"t", 9, 1, false, false, 0});
    rig.run(s, command);
    rig.close(s, epoch);
    publish_numbers(1, 2);
    rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s),
                ElementsAre("2 n0 q0 $SYS/session/dropped=1 ids 8,7", "2 n2 q1 t=2 ids 9"));
}

TEST_P(Dropped, IsNotToldToWhoDidNotAsk) {
    inbox_limit(1);
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "#", 1);
    rig.close(s, epoch);
    publish_numbers(1, 3);
    rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n3 q1 t=3"));
}

// A replica whose program knows of no levels does all of it so, and must stay the same.
TEST_P(Room, IsMadeAsOlderVersionsDoUntilAllKnowBetter) {
    const std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "t", 1);
    rig.subscribe(s, epoch, "$SYS/session/dropped", 0);
    rig.close(s, epoch);
    publish_numbers(1, 900);
    inbox_limit(100, 0);
    rig.publish("t", "901");
    EXPECT_EQ(rig.statistics().inbox_messages, 100U) << "in one go";
    EXPECT_EQ(rig.out().losses.rows.at(0).count, 801U) << "the log says so all the same";
    rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), SizeIs(100)) << "and no word of it";
}

TEST_P(Room, RetainedMessagesDoNotWaitForItInOlderVersions) {
    inbox_limit(10, 0);
    for (int i = 100; i < 150; ++i) {
        rig.publish("r/" + std::to_string(i), "x", 1, true);
    }
    Open command;
    command.client_id = "c";
    command.nonce = 1;
    command.receive_maximum = 4;
    command.session_expiry_interval_s = 3600;
    const std::uint64_t epoch = rig.open(s, command).epoch;
    rig.subscribe(s, epoch, "r/#", 1);
    EXPECT_EQ(rig.statistics().parked_work, 0U);
    EXPECT_EQ(rig.counters().inbox.evicted, 40U);
}

// A device that takes commands, with room for five messages, of which one may be in flight.
class WakeUpsTest : public RoomTest {
protected:
    std::uint64_t connect(std::uint64_t nonce) {
        Open command;
        command.client_id = "c";
        command.nonce = nonce;
        command.receive_maximum = 1;
        command.session_expiry_interval_s = 3600;
        command.opener = {.device = "lock/d", .incarnation = 1, .takes_commands = true};
        return rig.open(s, command).epoch;
    }
    void leave_with_a_request_waiting() {
        inbox_limit(5);
        const std::uint64_t epoch = connect(1);
        rig.subscribe(s, epoch, "lock/d/$commands/+/request", 1);
        rig.subscribe(s, epoch, "t", 1);
        rig.close(s, epoch);
        rig.publish("lock/d/$commands/open/request", "{}", 1, true);
    }
};
CAUSEWAY_STATE_TESTS_OF(WakeUps, WakeUpsTest);

TEST_P(WakeUps, TakeThePlaceOfNoMessage) {
    leave_with_a_request_waiting();
    publish_numbers(1, 4);
    connect(2);
    EXPECT_EQ(rig.statistics().inbox_messages, 5U);
    publish_numbers(5, 5);
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    publish_numbers(6, 6);
    EXPECT_EQ(rig.counters().inbox.evicted, 1U) << "the limit still holds for messages";
}

TEST_P(WakeUps, DoNotPileUpWhileTheDeviceKeepsComingBack) {
    leave_with_a_request_waiting();
    publish_numbers(1, 5);
    for (std::uint64_t nonce = 2; nonce < 100; ++nonce) {
        rig.close(s, connect(nonce));
    }
    EXPECT_EQ(rig.statistics().inbox_messages, 6U);
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
}

TEST_P(WakeUps, GiveNoRoomOnceTheyAreAcknowledged) {
    leave_with_a_request_waiting();
    const std::uint64_t epoch = connect(2);
    EXPECT_EQ(rig.statistics().inbox_messages, 1U);
    rig.ack(s, {{epoch, 1, 1}});
    publish_numbers(1, 6);
    EXPECT_EQ(rig.statistics().inbox_messages, 5U);
}

TEST_P(WakeUps, AreNotConfusedWithMessagesOnTheirTopic) {
    inbox_limit(5);
    away("app", "lock/d/#");
    for (int i = 0; i < 6; ++i) {
        rig.publish("lock/d/$commands/get/request", "x");
    }
    EXPECT_EQ(rig.statistics().inbox_messages, 5U);
    EXPECT_EQ(rig.counters().inbox.evicted, 1U);
}

TEST(Bodies, BeyondABoundEachItemHoldsItsOwn) {
    sim::MemoryKv kv;
    Context context{kv, {}, nullptr, nullptr, false, false, {}, {}};
    context.meta.limits.level = kLevel;
    Items items(context, 2);
    const ItemMessage message{"t", "c", "body", 0};
    const std::uint64_t first = items.put_body(message, 2);
    EXPECT_NE(first, 0U);
    EXPECT_NE(items.put_body(message, 2), 0U);
    EXPECT_EQ(items.put_body(message, 2), 0U);
    items.release_body(first);
    items.release_body(first);
    EXPECT_NE(items.put_body(message, 2), 0U);
}

}  // namespace room_test
}  // namespace causeway::state
