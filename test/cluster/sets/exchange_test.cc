// What a set's leader sends to other sets and takes from them.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "core/message/body.h"
#include "core/message/peer.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node {
namespace {

// The set owes the other one a backlog of several batches, and nothing more is published.
class OwedItems : public CoreTest {
protected:
    static constexpr std::uint64_t kItems = 5'000;

    void SetUp() override {
        lead_beside_another();
        attach();
        std::string topic = "t";
        while (options_.founding_slots.set_of(topic) != kOther) {
            topic += "t";
        }
        const std::string body = make_body({}, "x");
        Publish publish;
        publish.topic = topic;
        publish.body = body;
        std::string frames;
        for (std::uint64_t i = 0; i < kItems; ++i) {
            add(publish, frames);
        }
        send(frames);
        run(10);
    }
    // The other set takes the oldest batch that is on its way, and says how far it is.
    void acknowledge() {
        ASSERT_FALSE(to_other_.empty());
        ByteReader in(to_other_.front().items);
        std::string_view item;
        for (std::uint64_t n = 0; next_peer_item(in, n, item);) {
            accepted_ += n == accepted_ + 1 ? 1 : 0;
        }
        to_other_.erase(to_other_.begin());
        wire::Frame frame = wire::PeerItemsAck{kSet, kOther, accepted_};
        core->on_frame(NodeId(2), frame);
    }
    void pass_without_apply(MonoMs ms) {
        now_ += ms;
        tick();
    }
    void expect_all_to_arrive() {
        for (run(kSecondMs); !to_other_.empty(); run(10)) {
            acknowledge();
        }
        EXPECT_EQ(accepted_, kItems);
        EXPECT_EQ(state_->machine().peers().at(0).messages, 0U);
    }

    std::uint64_t accepted_ = 0;
};

TEST_F(OwedItems, GoOnWhenABatchIsAcknowledgedWhileItIsReadAgain) {
    pass_without_apply(kSecondMs);
    acknowledge();
    expect_all_to_arrive();
}

class OwedItemsBySeed : public OwedItems, public ::testing::WithParamInterface<unsigned> {};

TEST_P(OwedItemsBySeed, ArriveWhateverIsLateOrLost) {
    std::mt19937 random(GetParam());
    for (int event = 0; event < 12; ++event) {
        const auto choice = random() % 4;
        if (choice == 0) {
            pass_without_apply(kSecondMs);
        } else if (choice == 1 || to_other_.empty()) {
            run(10);
        } else if (choice == 2) {
            acknowledge();
        } else {
            to_other_.pop_back();
        }
    }
    expect_all_to_arrive();
}
INSTANTIATE_TEST_SUITE_P(Seeds, OwedItemsBySeed, ::testing::Range(0U, 20U));

// QoS 0 from a set that has another leader by now would come behind its successor's.
TEST_F(CoreTest, QoS0OfAReplacedLeaderIsDropped) {
    lead_beside_another();
    unlogged(2, 5);
    EXPECT_EQ(unlogged_taken_, 1);
    ping(3, 0, {{kOther, Term(6), Index(11)}});
    unlogged(2, 5);
    EXPECT_EQ(unlogged_taken_, 1);
    unlogged(3, 6);
    EXPECT_EQ(unlogged_taken_, 2);
    // Also when nobody is known to lead any more, and when it leads again.
    ping(3, 0);
    unlogged(2, 5);
    EXPECT_EQ(unlogged_taken_, 2);
    unlogged(2, 7);  // before its ping
    EXPECT_EQ(unlogged_taken_, 3);
    unlogged(3, 6);
    EXPECT_EQ(unlogged_taken_, 3);
}

// Apply may stand still for long, to install a snapshot say, and nothing holds the other set back.
TEST_F(CoreTest, QoS0OfAnotherSetThatApplyDoesNotHandOutIsDropped) {
    lead_beside_another();
    const std::string one(1U << 20, 'x');
    for (int i = 0; i < 20; ++i) {
        unlogged(2, 5, one);
    }
    EXPECT_EQ(unlogged_taken_, 16);
    EXPECT_EQ(lane->find_set(kSet)->counters().qos0_dropped_between_sets, 4U);
    replica::Applied applied;
    applied.group = kSet;
    applied.index = lane->find_set(kSet)->replica().applied();
    applied.exchange.from_peers_done = one.size() + 10;
    lane->on_applied(applied);
    unlogged(2, 5, one);
    unlogged(2, 5, one);
    EXPECT_EQ(unlogged_taken_, 17);
    EXPECT_EQ(lane->find_set(kSet)->counters().qos0_dropped_between_sets, 5U);
}

// Raft's messages are on the same link: a full one is reset.
TEST_F(CoreTest, QoS0ForAnotherSetGoesInFramesOfABoundedSizeWhileTheLinkHasRoom) {
    lead_beside_another();
    constexpr std::size_t kLarge = 1U << 20;
    replica::Applied applied;
    applied.group = kSet;
    applied.index = lane->find_set(kSet)->replica().applied();
    for (int i = 0; i < 70; ++i) {
        applied.exchange.unlogged_peers.push_back(state::UnloggedPeers{
            {kOther}, std::string(kLarge, 'x'), lane->find_set(kSet)->replica().term()});
    }
    lane->on_applied(applied);
    EXPECT_EQ(items_sent_.size(), 16U);
    EXPECT_LE(*std::max_element(items_sent_.begin(), items_sent_.end()), kLarge + 100);
    EXPECT_EQ(lane->find_set(kSet)->counters().qos0_dropped_between_sets, 54U);
}

// A leader whose beat is longer than the 10 ms by which the test's clock goes.
class DelayedProposals : public CoreTest {
protected:
    void SetUp() override {
        lead_beside_another();
        attach();
        lane->view().batching.beat_ms = 15;
    }
    // A publish that makes an item for the other set.
    void publish(bool batched, std::size_t bytes = 1) {
        std::string topic = "t";
        while (options_.founding_slots.set_of(topic) != kOther) {
            topic += "t";
        }
        const std::string body = make_body({}, std::string(bytes, 'x'));
        Publish command;
        command.topic = topic;
        command.body = body;
        std::string frames;
        add(command, frames);
        ask(wire::Commands{kSet, 0, 1, stream_, std::move(frames), {}, batched});
        end_turn();
    }
    std::uint64_t entries() { return lane->find_set(kSet)->replica().status().last.value(); }
};

TEST_F(DelayedProposals, TheBatchesOfOneBeatShareAnEntry) {
    const std::uint64_t before = entries();
    publish(true);
    now_ += 1;
    publish(true);
    EXPECT_EQ(entries(), before);
    now_ += 1;
    end_turn();
    EXPECT_EQ(entries(), before + 1);
}

TEST_F(DelayedProposals, AnyOtherCommandEndsTheDelay) {
    const std::uint64_t before = entries();
    publish(true);
    publish(false);
    EXPECT_EQ(entries(), before + 1);
    run(10);
    ASSERT_EQ(to_other_.size(), 1U);
    EXPECT_FALSE(to_other_.front().batched);
}

TEST_F(DelayedProposals, ALargeEntryDoesNotWait) {
    const std::uint64_t before = entries();
    publish(true, 64U << 10);
    EXPECT_EQ(entries(), before + 1);
}

TEST_F(DelayedProposals, NothingWaitsWithBatchingOff) {
    lane->view().batching.beat_ms = 0;
    const std::uint64_t before = entries();
    publish(true);
    EXPECT_EQ(entries(), before + 1);
}

TEST_F(DelayedProposals, AQuietSetLogsAnAcknowledgementAfterOneBeat) {
    publish(true);
    run(10);
    ASSERT_EQ(to_other_.size(), 1U);
    EXPECT_TRUE(to_other_.front().batched);
    wire::Frame frame = wire::PeerItemsAck{kSet, kOther, 1};
    core->on_frame(NodeId(2), frame);
    run(10);
    EXPECT_EQ(state_->machine().peers().at(0).messages, 1U);
    run(10);
    EXPECT_EQ(state_->machine().peers().at(0).messages, 0U);
}

}  // namespace
}  // namespace causeway::node
