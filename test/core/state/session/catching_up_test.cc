// Apps that are behind: how far their inbox is pushed, and when a clean session gets one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/session/push_window.h"
#include "core/state/table/item.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace catching_up_test {

using ::testing::ElementsAre;

class App : public StateTest {
protected:
    App() {
        limits.level = kLevelServedMin;
        limits.inbox.messages_max = 100'000;
        rig.limits(limits);
    }
    void open(std::uint16_t receive_maximum, std::uint32_t expiry_s = 3600) {
        Open command;
        command.client_id = "app";
        command.nonce = ++nonce;
        command.receive_maximum = receive_maximum;
        command.session_expiry_interval_s = expiry_s;
        epoch = rig.open(s, command).epoch;
        pushed = acknowledged;
        take();
    }
    void subscribe(std::string_view filter, std::uint8_t qos = 2) {
        rig.subscribe(s, epoch, filter, qos);
        take();
    }
    void publish(std::size_t count, std::size_t bytes = 1) {
        const std::string body = make_body("", std::string(bytes, 'x'));
        std::vector<std::string> commands;
        for (std::size_t i = 0; i < count; ++i) {
            const std::string topic = form.retain ? "t/" + std::to_string(i) : "t";
            Publish command = form;
            command.topic = topic;
            command.body = body;
            commands.push_back(rig.numbered(0, command));
        }
        rig.entry(commands);
        take();
    }
    // Returns how many items the last entry has pushed. They must come in order.
    std::size_t take() {
        const std::uint64_t before = pushed;
        for (const StreamOutputs& stream : rig.out().streams) {
            for (const Delivery& delivery : stream.deliveries) {
                pushed += delivery.n != 0 ? 1 : 0;
                EXPECT_EQ(delivery.n, pushed);
            }
        }
        return pushed - before;
    }
    // Acknowledges all that it has, and returns how many come for that.
    std::size_t round() {
        rig.ack(s, {{epoch, acknowledged + 1, pushed}});
        acknowledged = pushed;
        return take();
    }
    void settle() {
        while (rig.machine().has_work()) {
            rig.step();
            take();
        }
    }

    StreamId s = rig.hello(1);
    StateLimits limits;
    Publish form;
    std::uint64_t nonce = 0;
    std::uint64_t epoch = 0;
    std::uint64_t pushed = 0;
    std::uint64_t acknowledged = 0;
};

CAUSEWAY_STATE_TESTS_OF(CatchingUp, App);
CAUSEWAY_STATE_TESTS_OF(CleanApp, App);

TEST_P(CatchingUp, AnAckPushesAsManyAsItFreedWhileLongWorkWaits) {
    open(1);
    subscribe("t");
    publish(1'200, 1'000);
    open(1'024);
    rig.step();
    take();
    ASSERT_TRUE(rig.machine().has_work());
    const std::uint64_t freed = pushed;
    ASSERT_GT(freed * 1'000, kReplayAtOnceBytes);
    EXPECT_EQ(round(), freed);
}

TEST_P(CatchingUp, TheWindowFollowsThePaceOfTheConnection) {
    open(20);
    subscribe("t");
    publish(600);
    for (const std::size_t expected : {40, 80, 160}) {
        EXPECT_EQ(round(), expected);
    }
    rig.pass_ms(5'000);
    acknowledged += 150;
    rig.ack(s, {{epoch, 1, acknowledged}});
    EXPECT_EQ(take(), 20U + 150 - 10);
    open(20);
    EXPECT_EQ(pushed - acknowledged, 20U);
}

TEST_P(CatchingUp, ASlowClientIsPushedNothingAhead) {
    open(10);
    subscribe("t");
    publish(100);
    for (int i = 0; i < 5; ++i) {
        rig.pass_ms(500);
        EXPECT_EQ(round(), 10U);
    }
}

TEST_P(CatchingUp, AMemberOfASharedSubscriptionIsPushedLessAhead) {
    open(160);
    subscribe("$share/g/t");
    publish(500);
    EXPECT_EQ(round(), 180U);
}

TEST_P(CatchingUp, AMessageThatWaitsStillExpires) {
    open(20);
    subscribe("t");
    publish(45);
    EXPECT_EQ(round(), 25U);
    form.expiry_s = 5;
    publish(50);
    EXPECT_EQ(pushed, 45U);
    EXPECT_EQ(round(), 20U);
    rig.pass_s(5);
    EXPECT_EQ(round(), 0U);
    EXPECT_EQ(rig.counters().inbox.expired, 30U);
}

TEST_P(CatchingUp, Qos2DoesNotGoAhead) {
    open(20);
    subscribe("t");
    publish(45);
    form.qos = 2;
    publish(50);
    for (const std::size_t expected : {25, 20, 20, 10}) {
        EXPECT_EQ(round(), expected);
    }
}

TEST_P(CatchingUp, NothingGoesAheadOfEventsOrQueuesOrBelowTheLevel) {
    const StateLimits newest = limits;
    limits.level = 12;
    Rig older(GetParam());
    older.limits(limits);
    const StreamId stream = older.hello(1);
    Open command;
    command.client_id = "app";
    command.receive_maximum = 20;
    command.session_expiry_interval_s = 60;
    const std::uint64_t of_older = older.open(stream, command).epoch;
    older.subscribe(stream, of_older, "t", 1);
    older.entry(std::vector(100, older.publish_command("t", "x", 1)));
    older.ack(stream, {{of_older, 1, 20}});
    EXPECT_EQ(older.delivered(stream).size(), 20U);

    open(20);
    subscribe("t");
    subscribe("$queue/q", 1);
    publish(100);
    EXPECT_EQ(round(), 20U);
    rig.unsubscribe(s, epoch, "$queue/q");
    limits = newest;
    limits.events = mask_of(EventKind::kMessageDelivered);
    rig.limits(limits);
    EXPECT_EQ(round(), 20U);
}

TEST_P(CatchingUp, RangesMayOverlapAndComeInAnyOrder) {
    open(10);
    subscribe("t");
    publish(30);
    rig.ack(s, {{epoch, 7, 8}, {epoch, 2, 3}, {epoch, 3, 4}, {epoch, 11, 20}, {epoch, 6, 5}});
    EXPECT_EQ(take(), 5U);
    EXPECT_EQ(round(), 10U);
    EXPECT_EQ(rig.counters().inbox.acknowledged, 15U);
}

TEST(PushWindow, IsBounded) {
    sim::MemoryKv kv;
    const Context context{.kv = kv, .meta = {}, .timers = {}, .layout = {}};
    Session session;
    session.connection.receive_maximum = 20;
    push_window::widen_window_on_acknowledged(session, 60'000, context.now());
    EXPECT_EQ(push_window::in_flight_max(context, session), 20 + push_window::kPrefetchedItemsMax);
}

TEST(SharedBodies, ABacklogOfSmallMessagesTakesNoMemory) {
    sim::MemoryKv kv;
    Context context{.kv = kv, .meta = {}, .timers = {}, .layout = {}};
    Items items(context);
    for (std::uint64_t id = 1; id <= Items::kSmallBodiesMax; ++id) {
        Item item;
        item.body_id = id;
        items.count_body(item);
    }
    const std::string body = make_body("", std::string(200, 'x'));
    const ItemMessage message{"t", "device", body};
    context.meta.limits.level = 12;
    EXPECT_NE(items.put_body(message, 4), 0U);
    context.meta.limits.level = kLevelServedMin;
    EXPECT_EQ(items.put_body(message, 4), 0U);
    EXPECT_NE(items.put_body(message, 100), 0U);
}

TEST_P(CleanApp, AWildcardAboveQos0BringsAnInboxEvenAfterOtherDeliveries) {
    open(20, 0);
    subscribe("t");
    subscribe("a/#", 0);
    publish(1);
    EXPECT_THAT(rig.delivered(s), ElementsAre("1 n0 q1 t=x"));
    subscribe("a/+");
    publish(1);
    EXPECT_THAT(rig.delivered(s), ElementsAre("1 n1 q1 t=x"));
    rig.close(s, epoch);
    EXPECT_EQ(rig.counters().inbox.session_ended, 1U);
}

TEST_P(CleanApp, ItsGatewayAsksForAnInbox) {
    open(20, 0);
    subscribe("t");
    rig.ack(s, {{epoch, 0, 0}});
    publish(30);
    rig.ack(s, {{epoch, 0, 0}});
    EXPECT_EQ(pushed, 20U);
    EXPECT_EQ(rig.statistics().inbox_messages, 30U);
}

TEST_P(CleanApp, ABurstBringsAnInboxButLargeMessagesOneByOneDoNot) {
    open(20, 0);
    subscribe("t");
    publish(1, 200'000);
    publish(1, 200'000);
    EXPECT_EQ(rig.counters().inbox.made, 0U);
    publish(10, 50'000);
    EXPECT_EQ(rig.delivered(s).size(), 10U);
    EXPECT_EQ(pushed, 7U);
}

TEST_P(CleanApp, LowLimitsOfInboxesDropNothingThatAGatewayWouldHaveHeld) {
    limits.inbox.messages_max = 10;
    rig.limits(limits);
    open(5, 0);
    subscribe("#");
    publish(100);
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    publish(9, 1'000'000);
    EXPECT_NE(rig.counters().inbox.evicted, 0U);
}

TEST_P(CleanApp, RetainedMessagesComeAsFastAsItTakesThem) {
    form.retain = true;
    publish(200, 10'000);
    open(10, 0);
    subscribe("t/#");
    for (settle(); pushed != acknowledged; settle()) {
        EXPECT_LT(rig.statistics().inbox_messages, 50U);
        rig.pass_ms(1'000);
        round();
    }
    EXPECT_EQ(acknowledged, 200U);
}

}  // namespace catching_up_test
}  // namespace causeway::state
