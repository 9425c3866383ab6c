// The window and the mark of a way, at their default sizes. INV-brake.
#include "cluster/sets/peer_channel.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace causeway::node {
namespace {

class WayTest : public ::testing::Test {
protected:
    WayTest() { append(1); }

    void append(std::uint64_t items) {
        status_.made += items;
        status_.messages += items;
        status_.bytes += items * item_bytes_;
        way_.on_items_enqueued(status_);
    }
    // Reads as apply does. Returns how many frames are sent.
    std::size_t pump(bool pipelined = true) {
        const auto asked = way_.next_items_to_read(pipelined);
        if (!asked) {
            return 0;
        }
        replica::PeerRead read{asked->set, asked->after};
        for (std::uint64_t n = asked->after;
             n < status_.made && read.batches.size() < asked->batches_max;
             n += state::kBatchItemsMax) {
            read.batches.push_back({n + 1, std::min(n + state::kBatchItemsMax, status_.made), "x"});
        }
        way_.on_items_read(read, now_);
        return read.batches.size();
    }
    void ack(std::uint64_t upto, bool behind = false) {
        way_.on_ack({GroupId(1), GroupId(2), upto, behind}, now_);
    }
    void pass(MonoMs ms) {
        now_ += ms;
        way_.tick(now_);
    }

    PeerChannelLimits limits_;
    PeerChannel way_{GroupId(2), limits_};
    state::PeerStatus status_;
    std::uint64_t item_bytes_ = 100;
    MonoMs now_ = 1'000;
};

TEST_F(WayTest, SendsAWindowOnceTheReceiverHasAnswered) {
    append(100'000);
    EXPECT_EQ(pump(), 1U);
    EXPECT_EQ(pump(), 0U);
    ack(1'024);
    EXPECT_EQ(pump(), 32U);
    EXPECT_EQ(pump(), 0U);
    ack(3'072);
    EXPECT_EQ(pump(false), 0U);
    EXPECT_EQ(pump(), 2U);
}

TEST_F(WayTest, GathersALightLoadWhileAFrameIsInFlight) {
    pump();
    ack(1);
    append(5);
    EXPECT_EQ(pump(), 1U);
    append(5);
    EXPECT_EQ(pump(), 0U);
    ack(6);
    EXPECT_EQ(pump(), 1U);
}

TEST_F(WayTest, GoesBackToOneFrameAndThenWaitsLonger) {
    append(100'000);
    pump();
    ack(1'024);
    pump();
    for (const MonoMs wait : {300, 600, 600}) {
        pass(wait - 1);
        EXPECT_EQ(pump(), 0U);
        pass(1);
        EXPECT_EQ(pump(), 1U);
    }
}

TEST_F(WayTest, IsLongAboveItsMarkOfItems) {
    append(32'767);
    EXPECT_FALSE(way_.is_above_brake_threshold(now_));
    append(1);
    EXPECT_TRUE(way_.is_above_brake_threshold(now_));
    pump();
    ack(1'024);
    EXPECT_FALSE(way_.is_above_brake_threshold(now_));
}

TEST_F(WayTest, IsLongAboveItsMarkOfBytes) {
    item_bytes_ = 1U << 20;
    append(14);
    EXPECT_FALSE(way_.is_above_brake_threshold(now_));
    append(4);
    EXPECT_TRUE(way_.is_above_brake_threshold(now_));
}

TEST_F(WayTest, BrakesNobodyForASetThatIsAwayAndByHalfWhenItIsBack) {
    append(40'000);
    pump();
    pass(1'999);
    EXPECT_TRUE(way_.is_above_brake_threshold(now_));
    append(1'000'000);
    pass(1);
    EXPECT_FALSE(way_.is_above_brake_threshold(now_));
    pump();
    ack(1'024);
    append(512);
    EXPECT_FALSE(way_.is_above_brake_threshold(now_));
    append(1);
    EXPECT_TRUE(way_.is_above_brake_threshold(now_));
}

TEST_F(WayTest, ForgetsThatASilentReceiverWasBehind) {
    ack(0, true);
    pass(1'999);
    EXPECT_TRUE(way_.is_receiver_backlogged(now_));
    pass(1);
    EXPECT_FALSE(way_.is_receiver_backlogged(now_));
}

}  // namespace
}  // namespace causeway::node
