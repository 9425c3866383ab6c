// When the owner of a prefix holds the gateways' commands: the rule, and a leader that follows it.
#include "cluster/sets/spread_pause.h"

#include <gtest/gtest.h>

#include "core/message/body.h"
#include "core/message/peer.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node::spread_pause_test {
namespace {

using WaitAndPause = std::pair<MonoMs, MonoMs>;

// How long after `now` a pause begins, and how long it lasts in vain. `now` becomes its end.
WaitAndPause pause_in_vain(SpreadPause& pause, MonoMs& now, bool is_stuck = false) {
    WaitAndPause lengths;
    for (; !pause.try_begin_pause(now) && lengths.first < 100'000; ++now) {
        ++lengths.first;
    }
    for (; !pause.try_end_pause(now, is_stuck) && lengths.second < 100'000; ++now) {
        ++lengths.second;
    }
    return lengths;
}

TEST(PauseRule, BeginsWhenItIsTheSetsTurnAndEndsWithTheSpreading) {
    SpreadPause pause;
    EXPECT_FALSE(pause.try_begin_pause(1'000));
    EXPECT_FALSE(pause.try_end_pause(1'000, false));
    pause.set_spread_stage(SpreadTurn::kDue);
    EXPECT_TRUE(pause.try_begin_pause(1'000));
    pause.set_spread_stage(SpreadTurn::kClosing);
    EXPECT_FALSE(pause.try_begin_pause(1'001));
    EXPECT_FALSE(pause.try_end_pause(1'001, false));
    EXPECT_TRUE(pause.is_paused());
    pause.set_spread_stage(SpreadTurn::kNone);
    EXPECT_TRUE(pause.try_end_pause(1'002, false));
    EXPECT_FALSE(pause.is_paused());
    EXPECT_FALSE(pause.try_end_pause(1'003, false));
}

TEST(PauseRule, ANewLeaderGoesOnWithAClosing) {
    SpreadPause pause;
    pause.set_spread_stage(SpreadTurn::kClosing);
    EXPECT_TRUE(pause.try_begin_pause(1'000));
}

TEST(PauseRule, PausesAndWaitsTwiceAsLongAfterEachOneInVainUntilOneSucceeds) {
    SpreadPause pause;
    MonoMs now = 1'000;
    pause.set_spread_stage(SpreadTurn::kDue);
    EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(0, 500));
    for (const MonoMs ms : {1'000U, 2'000U, 4'000U, 8'000U}) {
        EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(ms, ms));
    }
    EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(16'000, 8'000));
    EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(16'000, 8'000));
    EXPECT_EQ(pause_in_vain(pause, now, true), WaitAndPause(16'000, 500));
    EXPECT_TRUE(pause.try_begin_pause(now += SpreadPause::kRetryMsMax));
    pause.set_spread_stage(SpreadTurn::kNone);
    EXPECT_TRUE(pause.try_end_pause(now, false));
    pause.set_spread_stage(SpreadTurn::kDue);
    EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(0, 500));
    EXPECT_EQ(pause_in_vain(pause, now), WaitAndPause(1'000, 1'000));
}

// The test plays the other set. It has just become ready, so the pause is less than 100 ms old.
class PausingLeader : public CoreTest {
protected:
    void SetUp() override {
        lead_beside_another();
        attach();
        while (options_.founding_slots.set_of(prefix_) != kSet) {
            prefix_ += "t";
        }
        submit(SpreadOrder{SpreadOrder::Action::kList, prefix_});
        go_on(1'000);
        acknowledge_all();
        std::string notice;
        encode(SpreadNotice{SpreadNotice::Kind::kReady, 0}, notice);
        PeerItem item;
        item.kind = PeerItemKind::kSpread;
        item.body = notice;
        std::string bytes;
        encode(item, bytes);
        std::string items;
        append_peer_item(1, bytes, items);
        wire::Frame frame = wire::PeerItems{kOther, kSet, 1, items, Term(5)};
        core->on_frame(NodeId(2), frame);
        go_on(100);
        ASSERT_EQ(row().leader_action, SpreadTurn::kClosing);
    }
    // The other set keeps its leader.
    void go_on(MonoMs ms) {
        for (; ms != 0; ms -= 100) {
            ping(2, 0, {{kOther, Term(5), Index(10)}});
            run(100);
        }
    }
    template <typename Command>
    void submit(const Command& command) {
        std::string frames;
        add(command, frames);
        send(frames);
    }
    void publish() { submit(Publish{.topic = prefix_, .body = make_body({}, "x")}); }
    void acknowledge_all() {
        wire::Frame frame = wire::PeerItemsAck{kSet, kOther, state_->machine().peer(kOther).made};
        core->on_frame(NodeId(2), frame);
        go_on(100);
    }
    const state::SpreadRow& row() { return state_->machine().spread(); }
    std::uint64_t publishes() { return state_->machine().statistics().counters.publishes; }

    std::string prefix_ = "p/t";
};

TEST_F(PausingLeader, WhatItHasHeldIsBehindTheLeap) {
    publish();
    go_on(100);
    acknowledge_all();
    EXPECT_EQ(row().spread_prefix_count, 1U);
    EXPECT_EQ(publishes(), 0U);
    seq_ += kSplitLeap - 1;
    publish();
    run(10);
    EXPECT_EQ(publishes(), 1U) << "the pause has ended with the spreading";
}

TEST_F(PausingLeader, LetsGoAfterHalfASecondAndTriesAgain) {
    publish();
    go_on(300);
    EXPECT_EQ(publishes(), 0U);
    go_on(300);
    EXPECT_EQ(publishes(), 1U);
    acknowledge_all();
    EXPECT_EQ(row().leader_action, SpreadTurn::kDue);
    go_on(SpreadPause::kRetryMsMin);
    EXPECT_EQ(row().leader_action, SpreadTurn::kClosing);
    acknowledge_all();
    EXPECT_EQ(row().spread_prefix_count, 1U);
}

TEST_F(PausingLeader, SucceedsThoughTheOtherSetAlwaysTakesOverHalfASecond) {
    go_on(600);
    publish();
    acknowledge_all();
    go_on(SpreadPause::kRetryMsMin - 100);
    ASSERT_EQ(row().leader_action, SpreadTurn::kClosing);
    publish();
    go_on(600);
    acknowledge_all();
    EXPECT_EQ(row().spread_prefix_count, 1U);
}

TEST_F(PausingLeader, KeepsItsPausesShortWhileTheOtherSetTakesNothing) {
    for (std::uint64_t sent = 1; sent <= 40; ++sent) {
        publish();
        go_on(700);
        EXPECT_EQ(publishes(), sent);
    }
    EXPECT_EQ(row().spread_prefix_count, 0U);
}

}  // namespace
}  // namespace causeway::node::spread_pause_test
