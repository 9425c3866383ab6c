// The bytes that a client may have unacknowledged.
#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "core/base/random.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test {
namespace byte_window_test {

using mqtt::Version;

class BytesInFlight : public testing::Test {
protected:
    void online(Version version, std::uint32_t bytes_max) {
        device.online(version);
        device.session.limit_inflight(bytes_max);
    }
    // Each counts for `bytes` in the window, and its payload begins with its number.
    void deliver(std::size_t count, std::uint8_t qos = 1, std::size_t bytes = 1'000) {
        for (std::size_t i = 0; i < count; ++i) {
            std::string payload = std::to_string(delivered++);
            payload.resize(bytes - 10, ' ');
            device.deliver("t", qos, inbox && qos != 0 ? ++tail : 0, payload);
        }
    }
    // How many have come since the last call. They must come in their order.
    std::size_t receive() {
        const std::size_t before = received;
        while (!device.sent.empty()) {
            const auto publish = device.take<mqtt::Publish>();
            EXPECT_EQ(std::stoul(std::string(publish.payload)), received++);
            if (publish.qos != 0) {
                unacknowledged.push_back(publish.packet_id);
            }
        }
        return received - before;
    }
    void acknowledge(std::size_t count) {
        for (; count != 0 && !unacknowledged.empty(); --count) {
            device.packet(mqtt::Puback{unacknowledged.front(), {}, {}});
            unacknowledged.pop_front();
        }
    }

    Device device;
    bool inbox = true;
    std::uint64_t tail = 0;
    std::size_t delivered = 0;
    std::size_t received = 0;
    std::deque<std::uint16_t> unacknowledged;
};

TEST_F(BytesInFlight, AFastClientsWindowDoublesWithEachRoundTrip) {
    online(Version::k311, 0);
    deliver(1'000);
    for (const std::size_t expected : {16, 32, 64, 128, 256}) {
        ASSERT_EQ(receive(), expected);
        device.advance(50);
        acknowledge(expected);
    }
}

TEST_F(BytesInFlight, TheWindowOfAClientThatHasBecomeSlowShrinks) {
    online(Version::k31, 0);
    deliver(1'000);
    for (int round = 0; round < 3; ++round) {
        acknowledge(receive());
    }
    ASSERT_EQ(receive(), 128U);
    for (int i = 0; i < 200; ++i) {
        device.advance(250);
        acknowledge(1);
        receive();
    }
    EXPECT_GE(unacknowledged.size(), 16U);
    EXPECT_LE(unacknowledged.size(), 21U);
}

TEST_F(BytesInFlight, AClientThatAcknowledgesWholeBatchesGetsThem) {
    online(Version::k311, 0);
    deliver(500);
    ASSERT_EQ(receive(), 16U);
    ASSERT_EQ(device.session.deadline(), device.now + ByteWindow::kDoubleAfterSilenceMs);
    device.advance(ByteWindow::kDoubleAfterSilenceMs - 1);
    EXPECT_EQ(receive(), 0U);
    device.advance(1);
    for (const std::size_t expected : {16, 33, 66, 131, 238}) {
        ASSERT_EQ(receive(), expected);
        device.advance(ByteWindow::kDoubleAfterSilenceMs);
    }
    acknowledge(500);
    for (int i = 0; i < 50; ++i) {  // the next batch comes slowly, and need not wait
        deliver(10);
        ASSERT_EQ(receive(), 10U);
        device.advance(200);
    }
}

TEST_F(BytesInFlight, AClientThatAcknowledgesEveryTwoSecondsSoonGetsWholeWindows) {
    online(Version::k311, 0);
    deliver(4'000, 1, 510);
    for (int round = 1; round <= 6; ++round) {
        device.advance(2'000);
        const std::size_t count = receive();
        EXPECT_EQ(count == 1'024, round >= 4) << count << " in round " << round;
        acknowledge(count);
    }
}

TEST_F(BytesInFlight, NeitherPausesNorLargeMessagesMakeABatchOnASlowLink) {
    online(Version::k311, 0);
    deliver(20, 1, 10'000);
    deliver(500);
    for (int i = 0; i < 20; ++i) {
        receive();
        ASSERT_TRUE(i >= 15 || unacknowledged.size() <= 2) << unacknowledged.size();
        device.advance(2'000);
        acknowledge(1);
    }
    for (int i = 0; i < 300; ++i) {
        device.advance(i % 50 == 0 ? 2'000 : 100);
        acknowledge(1);
        receive();
        ASSERT_LE(unacknowledged.size(), 27U);
    }
}

TEST_F(BytesInFlight, AnEarlyPubrecDoesNotReleaseWhatIsStillToBeSent) {
    device.online(Version::k311, {}, false);
    device.session.limit_inflight(1'000);
    deliver(1);
    deliver(1, 2);
    ASSERT_EQ(receive(), 1U);
    device.packet(mqtt::Pubrec{packet_id_of(2), {}, {}});
    EXPECT_TRUE(device.quiet());
    acknowledge(1);
    EXPECT_EQ(receive(), 1U);
}

TEST_F(BytesInFlight, TheHubsOwnWindowClosesNobody) {
    inbox = false;
    online(Version::k311, 0);
    deliver(12, 1, 1'000'000);
    EXPECT_EQ(receive(), 8U);
    EXPECT_EQ(device.end, End::kNone);
}

TEST_F(BytesInFlight, Version5WithoutAReceiveMaximumHasTheWindowToo) {
    online(Version::k5, 0);
    deliver(100);
    EXPECT_EQ(receive(), 16U);
}

TEST_F(BytesInFlight, AReceiveMaximumTakesThePlaceOfTheHubsOwnWindow) {
    mqtt::ConnectProperties properties;
    properties.receive_maximum = 100;
    device.online(Version::k5, properties);
    device.session.limit_inflight(0);
    deliver(100);
    EXPECT_EQ(receive(), 100U);
}

TEST_F(BytesInFlight, AFixedWindowNeitherGrowsNorGivesWay) {
    online(Version::k5, 4'000);
    deliver(20);
    ASSERT_EQ(receive(), 4U);
    acknowledge(4);
    ASSERT_EQ(receive(), 4U);
    device.advance(10'000);
    EXPECT_EQ(receive(), 0U);
    device.packet(mqtt::Pingreq{});
    device.take<mqtt::Pingresp>();
}

TEST_F(BytesInFlight, ALargerMessageGoesAlone) {
    online(Version::k311, 4'000);
    deliver(1);
    deliver(1, 1, 10'000);
    deliver(1);
    for (int i = 0; i < 3; ++i) {
        ASSERT_EQ(receive(), 1U);
        acknowledge(1);
    }
}

TEST_F(BytesInFlight, Qos0WaitsInItsPlaceAndIsBounded) {
    online(Version::k311, 100'000);
    deliver(2, 1, 100'000);
    deliver(100, 0, 100'000);
    ASSERT_EQ(receive(), 1U);
    acknowledge(1);
    EXPECT_EQ(receive(), 63U);  // three quarters of Limits::waiting_bytes_max
    EXPECT_EQ(device.counters.deliveries_dropped_full, 38U);
}

TEST_F(BytesInFlight, AllComesInOrderUnderRandomEvents) {
    Random random(8449);
    online(Version::k311, 0);
    for (int step = 0; step < 2'000; ++step) {
        const std::uint64_t draw = random.next();
        const std::size_t amount = draw >> 8U;
        if (draw % 8 < 3) {
            deliver(1, draw % 8 == 0 ? 0 : 1, 20 + amount % 9'000);
        } else if (draw % 8 < 6) {
            acknowledge(amount % 3);
        } else if (draw % 8 == 6) {
            device.packet(mqtt::Pingreq{});
            device.take<mqtt::Pingresp>();
            device.advance(amount % 4'000);
        } else {
            device.session.limit_inflight(amount % 2 == 0 ? 0 : 3'000);
        }
        receive();
    }
    while (!unacknowledged.empty()) {
        acknowledge(1);
        receive();
    }
    EXPECT_EQ(received, delivered);
    EXPECT_EQ(device.take_acknowledged().size(), tail);
}

}  // namespace byte_window_test
}  // namespace causeway::session::test
