// A subscriber that lowers its QoS to 0 while older messages wait for it. INV-inbox-order.
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/random.h"
#include "core/message/level.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace lowered_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class LoweredTest : public StateTest {
protected:
    void set_limits(std::uint32_t level, std::uint64_t messages_max = 100'000) {
        StateLimits limits;
        limits.level = level;
        limits.inbox.messages_max = messages_max;
        rig.limits(limits);
    }
    void connect(std::uint16_t receive_maximum = 1, std::uint32_t expiry_s = 3600) {
        Open command;
        command.client_id = "c";
        command.nonce = 1;
        command.receive_maximum = receive_maximum;
        command.session_expiry_interval_s = expiry_s;
        epoch = rig.open(stream, command).epoch;
    }
    // Message 1 is in flight, and message 2 waits.
    void fall_behind(std::uint32_t level = kLevel, std::string_view filter = "t") {
        set_limits(level);
        connect();
        rig.subscribe(stream, epoch, filter, 1);
        rig.publish("t", "1");
        rig.publish("t", "2");
    }
    std::vector<std::string> publish(std::string_view payload, std::uint8_t qos = 1) {
        rig.publish("t", payload, qos);
        return rig.delivered(stream);
    }
    std::vector<std::string> acknowledge(std::uint64_t n) {
        rig.ack(stream, {{epoch, n, n}});
        return rig.delivered(stream);
    }
    bool keeps_place() { return rig.outputs(stream).deliveries.at(0).keeps_place; }

    StreamId stream = rig.hello(1);
    std::uint64_t epoch = 0;
};

CAUSEWAY_STATE_TESTS_OF(Lowered, LoweredTest);

TEST_P(Lowered, ACopyWaitsBehindTheBacklogOfAnEndedSubscription) {
    fall_behind();
    rig.subscribe(stream, epoch, "#", 0);
    rig.unsubscribe(stream, epoch, "t");
    EXPECT_THAT(publish("3"), IsEmpty());
    EXPECT_THAT(acknowledge(1), ElementsAre("1 n2 q1 t=2"));
    EXPECT_THAT(acknowledge(2), ElementsAre("1 n3 q0 t=3"));
    EXPECT_THAT(publish("4"), ElementsAre("1 n0 q0 t=4"));
    EXPECT_TRUE(keeps_place()) << "the gateway may still hold number 3";
    acknowledge(3);
    EXPECT_EQ(rig.statistics().inbox_messages, 0U);
    EXPECT_THAT(publish("5"), ElementsAre("1 n0 q0 t=5"));
    EXPECT_FALSE(keeps_place());
}

TEST_P(Lowered, SoDoesOneOfASharedSubscriptionThatWasRepeatedAtQos0) {
    fall_behind(kLevel, "$share/g/t");
    rig.subscribe(stream, epoch, "$share/g/t", 0);
    EXPECT_THAT(publish("3"), IsEmpty());
    acknowledge(1);
    EXPECT_THAT(acknowledge(2), ElementsAre("1 n3 q0 t=3"));
}

TEST_P(Lowered, OtherCopiesAtQos0StillPass) {
    fall_behind();
    rig.subscribe(stream, epoch, "u", 0);
    rig.publish("u", "other");
    EXPECT_THAT(rig.delivered(stream), ElementsAre("1 n0 q0 u=other")) << "nothing was lowered";
    EXPECT_FALSE(keeps_place());
    rig.subscribe(stream, epoch, "t", 0);
    EXPECT_THAT(publish("zero", 0), ElementsAre("1 n0 q0 t=zero")) << "it has another QoS";
}

TEST_P(Lowered, AnOlderLevelKeepsItsBehaviour) {
    fall_behind(12);
    rig.subscribe(stream, epoch, "t", 0);
    EXPECT_THAT(publish("3"), ElementsAre("1 n0 q0 t=3"));
    EXPECT_FALSE(keeps_place());
}

TEST_P(Lowered, ACopyIsPushedAtMostOnceAndNotKeptWhileOffline) {  // [MQTT-4.3.1-1]
    fall_behind();
    rig.subscribe(stream, epoch, "t", 0);
    publish("3");
    publish("4");
    acknowledge(1);
    EXPECT_THAT(acknowledge(2), ElementsAre("1 n3 q0 t=3"));
    rig.close(stream, epoch);
    publish("offline");
    connect(10);
    EXPECT_THAT(rig.delivered(stream), ElementsAre("1 n4 q0 t=4"));
}

TEST_P(Lowered, CopiesHaveAnEighthOnTopOfTheInboxsLimit) {
    fall_behind();
    set_limits(kLevel, 40);
    rig.subscribe(stream, epoch, "t", 0);
    for (int i = 0; i < 20; ++i) {
        EXPECT_THAT(publish("more"), IsEmpty());
    }
    EXPECT_EQ(rig.out().unlogged_dropped, 1U);
    EXPECT_EQ(rig.statistics().inbox_messages, 2U + 5U);
    rig.subscribe(stream, epoch, "u", 1);
    for (int i = 0; i < 38; ++i) {
        rig.publish("u", "kept");
    }
    EXPECT_EQ(rig.counters().inbox.evicted, 0U);
    for (std::uint64_t n = 1; n <= 7; ++n) {
        acknowledge(n);
    }
    for (int i = 0; i < 3; ++i) {
        rig.publish("u", "beyond");
    }
    EXPECT_EQ(rig.statistics().inbox_messages, 40U) << "their room has gone with them";
}

TEST_P(Lowered, ACopyWaitsWhileTheFormerOwnerMayStillAcknowledge) {
    set_limits(kLevel);
    connect(10);
    rig.subscribe(stream, epoch, "t", 1);
    publish("1");
    rig.subscribe(stream, epoch, "t", 0);
    const StreamId former = std::exchange(stream, rig.hello(2));
    const std::uint64_t former_epoch = epoch;
    connect(10);
    EXPECT_THAT(publish("2"), IsEmpty());
    rig.close(former, former_epoch);
    EXPECT_THAT(rig.delivered(stream), ElementsAre("1 n1 q1 t=1 dup", "1 n2 q0 t=2"));
}

TEST_P(Lowered, WithoutAnInboxTheGatewayKeepsTheOrder) {
    set_limits(kLevel);
    connect(1, 0);
    rig.subscribe(stream, epoch, "t", 1);
    EXPECT_THAT(publish("1"), ElementsAre("1 n0 q1 t=1"));
    rig.subscribe(stream, epoch, "t", 0);
    EXPECT_THAT(publish("2"), ElementsAre("1 n0 q0 t=2"));
    EXPECT_TRUE(keeps_place());
}

// The payloads count up, so each first delivery must have a higher one than all before it.
TEST_P(Lowered, RandomChangesOfSubscriptionsKeepTheOrder) {
    Random random(19);
    set_limits(kLevel);
    connect();
    int published = 0;
    int newest = 0;
    int queued_at_qos0 = 0;
    std::set<std::uint64_t> in_flight;
    for (int i = 0; i < 2'000; ++i) {
        const std::uint64_t kind = random.below(20);
        const std::string_view filter = random.chance(1, 2) ? "t" : "#";
        if (kind < 8) {
            publish(std::to_string(++published));
        } else if (kind < 16 && !in_flight.empty()) {
            acknowledge(in_flight.extract(in_flight.begin()).value());
        } else if (kind == 16) {
            rig.unsubscribe(stream, epoch, filter);
        } else if (kind == 17) {
            rig.close(stream, epoch);
            in_flight.clear();
            connect(static_cast<std::uint16_t>(1 + random.below(3)));
        } else {
            rig.subscribe(stream, epoch, filter, static_cast<std::uint8_t>(random.below(2)));
        }
        const StreamOutputs& outputs = rig.outputs(stream);
        for (const Delivery& delivery : outputs.deliveries) {
            const int number =
                std::stoi(payload_of(outputs.messages[delivery.message].body.view()));
            ASSERT_TRUE(delivery.dup ? delivery.qos != 0 : number > newest) << "at step " << i;
            newest = std::max(newest, number);
            if (delivery.n != 0) {
                in_flight.insert(delivery.n);
                queued_at_qos0 += delivery.qos == 0 ? 1 : 0;
            }
        }
    }
    EXPECT_GT(queued_at_qos0, 10);
}

}  // namespace lowered_test
}  // namespace causeway::state
