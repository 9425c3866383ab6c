// What a connection tells of traced messages, and that its client sees no mark.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/trace/traced.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test {
namespace {

using trace::Lines;

class TracedConnection : public testing::TestWithParam<mqtt::Version> {
protected:
    TracedConnection() {
        kept.select({{}, 1});
        device.effects().marker = trace::Marker(&kept, 1);
        device.online(GetParam());
    }
    Lines told() {
        device.effects().steps.give_to(&kept);
        for (trace::Step& step : kept.all) {
            EXPECT_EQ(std::exchange(step.subject, {}), device.session.client_id());
        }
        return kept.take();
    }
    void deliver(std::uint8_t qos, std::uint64_t n, std::size_t bytes = 1) {
        const std::string payload(bytes, 'x');
        device.deliver({0, device.epoch, n, 0, qos, false, n != 0, false, {}},
                       {SharedBytes::copy("t"), SharedBytes::copy(trace::marked_body(7, payload))});
        EXPECT_EQ(device.take<mqtt::Publish>().payload, payload);
    }

    trace::KeptSteps kept;
    Device device;
};

TEST_P(TracedConnection, APublishIsAnsweredOrNot) {
    device.publish("t", 0, 0);
    EXPECT_TRUE(is_marked(device.unlogged.at(0).body));
    EXPECT_EQ(told(), (Lines{"received: MQTT", "permission"}));
    device.publish("t", 2, 1);
    device.publish("t", 2, 1);
    device.answer();
    EXPECT_EQ(told(), (Lines{"received: MQTT", "permission", "answered: PUBREC"}));
    device.publish("t", 1, 2);
    device.closed();
    EXPECT_THAT(told().at(2), testing::StartsWith("-answered: the connection ended first"));
}

TEST_P(TracedConnection, ADeniedPublishSaysWhy) {
    device.publish("$SYS/x", 1, 1);
    EXPECT_THAT(told(), testing::ElementsAre("received: MQTT",
                                             "!permission: only the hub publishes to this topic",
                                             testing::StartsWith("!answered")));
}

TEST_P(TracedConnection, WithoutAnInboxWhatIsUnansweredAtTheEndIsDropped) {
    deliver(0, 0, 0);
    deliver(1, 0, 5'000);
    deliver(2, 0);
    device.packet(mqtt::Pubrec{2, {}, {}});
    EXPECT_EQ(told(), (Lines{"delivered: QoS 0", "delivered: QoS 1", "delivered: QoS 2",
                             "acknowledged: PUBREC"}));
    device.closed();
    EXPECT_THAT(told(), testing::ElementsAre(testing::StartsWith("!dropped")));
}

TEST_P(TracedConnection, WithAnInboxItIsNot) {
    deliver(1, 41);
    deliver(1, 42);
    device.packet(mqtt::Puback{42, {}, {}});
    device.closed();
    EXPECT_EQ(told(),
              (Lines{"delivered: QoS 1, DUP", "delivered: QoS 1, DUP", "acknowledged: PUBACK"}));
}

INSTANTIATE_TEST_SUITE_P(Versions, TracedConnection, testing::ValuesIn(kVersions),
                         version_name<testing::TestParamInfo<mqtt::Version>>);

}  // namespace
}  // namespace causeway::session::test
