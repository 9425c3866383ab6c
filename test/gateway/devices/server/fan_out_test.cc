#include "gateway/devices/server/fan_out.h"

#include <numeric>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "gateway/access/transport/slots.h"
#include "test/gateway/access/transport/manual_clock.h"

namespace causeway::net {
namespace {

using Numbers = std::vector<std::uint64_t>;
constexpr std::size_t kMiB = std::size_t{1} << 20;

// Deliveries are numbered from 1 as they come. Before the first turn() all of them wait.
class FanOutTest : public testing::Test, public FanOut::Host {
protected:
    void hand_out(const Delivery& delivery, const std::vector<Message>&, SetMs set_now) override {
        handed.push_back(delivery.n);
        time = set_now;
    }

    // One message for the connections in these slots. Returns what was handed out at once.
    Numbers publish(const std::vector<std::uint32_t>& slots, std::size_t bytes = 1) {
        StreamOutputs outputs;
        outputs.time = 5'000;
        outputs.messages.push_back(
            {SharedBytes::copy("t"), SharedBytes::take(std::string(bytes, 'x')), 0});
        for (const std::uint32_t slot : slots) {
            Delivery& delivery = outputs.deliveries.emplace_back();
            delivery.nonce = transport::nonce_of(slot, 1);
            delivery.n = ++made;
        }
        fan_out.take(outputs);
        return std::exchange(handed, {});
    }
    Numbers turn() {
        clock.wake.reset();
        fan_out.end_turn();
        return std::exchange(handed, {});
    }

    std::uint64_t made = 0;
    Numbers handed;
    SetMs time = 0;
    transport::ManualClock clock;
    FanOut fan_out{8 * kMiB, clock, *this};
};

TEST_F(FanOutTest, AFewGoOutAtOnce) {
    turn();
    EXPECT_EQ(publish({7, 3, 7}), (Numbers{1, 2, 3}));
    EXPECT_FALSE(clock.wake);
}

TEST_F(FanOutTest, ATurnServesABoundedNumberOfConnections) {
    std::vector<std::uint32_t> slots(2'050);
    std::iota(slots.begin(), slots.end(), 0);
    turn();
    EXPECT_EQ(publish(slots).size(), 1'024U);
    EXPECT_EQ(turn(), Numbers{});
    EXPECT_EQ(turn().size(), 1'024U);
    EXPECT_EQ(clock.wake, 0U);
    EXPECT_EQ(publish({0}), Numbers{}) << "it goes behind those that wait";
    EXPECT_EQ(turn(), (Numbers{2'049, 2'050, 2'051}));
    EXPECT_FALSE(clock.wake);
}

// The slots differ in each digit of the sort.
TEST_F(FanOutTest, WhatWaitsGoesByConnectionAndForEachInOrder) {
    publish({1U << 22, 2'048, 1, 0});
    publish({0, 1U << 22, 1, 2'048});
    turn();
    EXPECT_EQ(turn(), (Numbers{4, 5, 3, 7, 2, 8, 1, 6}));
}

TEST_F(FanOutTest, AMessageAgesWhileItWaits) {
    publish({0});
    turn();
    clock.now += 300;
    turn();
    EXPECT_EQ(time, 5'300U);
}

TEST_F(FanOutTest, OneConnectionGetsAnEighthOfItsLimitInATurn) {
    publish({0, 0, 0}, kMiB / 2);
    turn();
    EXPECT_EQ(turn(), (Numbers{1, 2}));
    EXPECT_EQ(turn(), Numbers{3});
}

TEST_F(FanOutTest, WithTooMuchBehindItARoundIsFinishedAtOnce) {
    EXPECT_EQ(publish({0, 1}, 16 * kMiB), Numbers{});
    EXPECT_EQ(publish({0}, 15 * kMiB), Numbers{});
    EXPECT_EQ(publish({0}, kMiB), (Numbers{1, 2}));
}

}  // namespace
}  // namespace causeway::net
