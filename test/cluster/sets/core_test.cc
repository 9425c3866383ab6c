// A node's core: whose clock counts, at which level a set runs, and when long work goes on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/message/body.h"
#include "test/cluster/sets/core_world.h"
#include "test/core/message/runs.h"

namespace causeway::node {
namespace {

constexpr std::uint64_t kHourMs = 3'600'000;

TEST_F(CoreTest, NoTimeWithoutAMajorityOfClocks) {
    run(kSecondMs);
    EXPECT_EQ(time(), std::nullopt);
    ping(2, 0);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
}

// The boot clock counts on from what they agreed about, a day long.
TEST_F(CoreTest, AnAttachIsConfirmedBeforeApplyHasSeenIt) {
    lead_beside_another();
    attach();
    ask(wire::AttachStream{kSet, 0, 2, stream_, state_->machine().applied()});
    EXPECT_EQ(std::get<wire::StreamNews>(told_).attachment, 2U);
    EXPECT_EQ(std::get<wire::StreamNews>(told_).upto, Index{});
}

TEST_F(CoreTest, WhatTheClocksAgreedAboutStands) {
    ping(2, 0);
    run(kSecondMs);
    own_ahead_ms_ = kHourMs;
    run(kSecondMs);
    ping(2, -static_cast<std::int64_t>(kHourMs));
    run(5 * kSecondMs);
    EXPECT_EQ(time(), 0);
    now_ += 24 * kHourMs;
    run(kSecondMs);
    EXPECT_EQ(time(), std::nullopt);
    own_ahead_ms_ = 300;
    ping(3, 200);
    run(kSecondMs);
    EXPECT_EQ(time(), 200);
}

TEST_F(CoreTest, TheClockInTheMiddleCounts) {
    own_ahead_ms_ = 9'000;  // within what passes for agreement
    ping(2, 0);
    ping(3, 100);
    run(kSecondMs);
    EXPECT_EQ(time(), 100);
    own_ahead_ms_ = -9'000;
    ping(2, 0);
    ping(3, 100);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
}

TEST_F(CoreTest, OfTwoClocksTheEarlierCounts) {
    own_ahead_ms_ = 9'000;
    ping(2, 0);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
}

TEST_F(CoreTest, OneWrongClockMovesNothing) {
    own_ahead_ms_ = kHourMs;
    ping(2, 0);
    ping(3, -100);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
    own_ahead_ms_ = -static_cast<std::int64_t>(kHourMs);
    ping(2, 0);
    ping(3, 200);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
}

TEST_F(CoreTest, ThreeClocksThatDifferGiveNoTime) {
    ping(2, kHourMs);
    ping(3, -static_cast<std::int64_t>(kHourMs));
    run(kSecondMs);
    EXPECT_EQ(time(), std::nullopt);
}

// A set that never had a time waits for it before it takes a command.
TEST_F(CoreTest, ANewSetDoesNotServeWithoutTime) {
    lead_the_set();
    run(5 * kSecondMs);
    ASSERT_TRUE(lane->find_set(kSet)->replica().lacks_time());
    EXPECT_FALSE(lane->find_set(kSet)->serving());
    ping(2, 0);
    run(kSecondMs);
    EXPECT_TRUE(lane->find_set(kSet)->serving());
}

// One that had a time waits, too, when it was just started: how long it was down nobody knows. Then
// it goes on with what it has.
TEST_F(CoreTest, AfterAStartASetWaitsForTheTimeForAWhile) {
    lead_the_set(1'700'000'000'000);
    run(9 * kSecondMs);
    EXPECT_TRUE(lane->find_set(kSet)->replica().lacks_time());
    run(2 * kSecondMs);
    EXPECT_TRUE(lane->find_set(kSet)->serving());
    EXPECT_FALSE(lane->find_set(kSet)->replica().lacks_time());
}

// Other sets would go on sending it records, which it cannot refuse.
TEST_F(CoreTest, OnALowDiskTheStreamsOfASetCountAsFull) {
    core->on_peer_up(NodeId(2), 2, 2);
    lead_the_set();
    ping(2, 0);
    for (const bool low : {true, false}) {
        lane->view().disk_low = low;
        run(2 * kSecondMs);
        EXPECT_EQ(state_->machine().limits().streams_bytes_max,
                  low ? 1 : StateLimits{}.streams_bytes_max);
    }
}

// Its data would drift apart: it does not know what the others do.
TEST_F(CoreTest, WhoComesBackWithAnOlderProgramIsToldNothing) {
    voter_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(5 * kSecondMs);
    ASSERT_TRUE(lane->find_set(kSet)->serving());
    ASSERT_EQ(state_->machine().limits().level, kLevel);
    EXPECT_FALSE(lane->has_outdated_replica_on(voter_));
    const auto heard = [&] {
        heard_by_voter_ = 0;
        run(5 * kSecondMs);
        return heard_by_voter_;
    };
    EXPECT_NE(heard(), 0);
    core->on_peer_down(voter_);
    core->on_connected(voter_);
    EXPECT_EQ(heard(), 0) << "nor while nobody knows what it runs";
    core->on_peer_up(voter_, 2, 2, 0);
    EXPECT_EQ(heard(), 0);
    EXPECT_TRUE(lane->has_outdated_replica_on(voter_));
    core->on_peer_down(voter_);
    core->on_peer_up(voter_, 2, 3);
    EXPECT_NE(heard(), 0);
    EXPECT_TRUE(lane->find_set(kSet)->serving());
}

TEST_F(CoreTest, ASetRisesWithoutWaitingForAReplicaThatIsAway) {
    core->on_peer_up(NodeId(2), 2, 1);
    learner_ = NodeId(3);
    lead_the_set();
    ping(2, 0);
    run(3 * kSecondMs);
    EXPECT_EQ(state_->machine().limits().level, kLevel);
}

// A leader that could not hand over serves again in its term, and what it proposed before is
// applied now: it answers nobody who asked since.
TEST_F(CoreTest, AResultFromBeforeAHandOverThatFailedIsNobodysAnswer) {
    voter_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(5 * kSecondMs);
    const SetReplica& group = *lane->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const Term term = group.replica().term();
    log_hangs_ = true;
    ask(wire::OpenStream{kSet, 0, 1});
    run(10);
    ASSERT_TRUE(lane->find_set(kSet)->replica().hand_over());
    const auto run_until = [&](bool serving) {
        for (int i = 0; i < 1'000 && group.serving() != serving; ++i) {
            run(10);
        }
        ASSERT_EQ(group.serving(), serving);
    };
    run_until(false);
    run_until(true);
    ASSERT_EQ(group.replica().term(), term);
    ask(wire::OpenStream{kSet, 1, 1});
    log_hangs_ = false;
    run(kSecondMs);
    ASSERT_TRUE(opened_.contains(1));
    for (const state::LiveStream& stream : state_->machine().live_streams()) {
        EXPECT_EQ(stream.stream == opened_[1], stream.loop == 1);
    }
}

// A link that is full is reset, and everything behind it would come back for the same.
TEST_F(CoreTest, LongWorkWaitsForCrowdedLinksButNotForLong) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    SetReplica& group = *lane->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const auto steps = [&] { return group.replica().status().last; };
    const auto work = [&] {
        replica::Applied applied;
        applied.group = kSet;
        applied.index = group.replica().applied();
        applied.work.any = true;
        lane->on_applied(applied);
    };
    const Index before = steps();
    work();
    run(10);
    EXPECT_EQ(steps(), before.next());
    crowded_ = true;
    work();
    run(400);
    EXPECT_EQ(steps(), before.next());
    crowded_ = false;
    run(10);
    EXPECT_EQ(steps(), before.next().next());
    crowded_ = true;
    work();
    run(490);
    EXPECT_EQ(steps(), before.next().next());
    run(20);
    EXPECT_EQ(steps(), before.next().next().next()) << "one may be to a node that hangs";
}

// The sessions of a dead gateway are detached, whatever link is slow.
TEST_F(CoreTest, WorkThatSendsGatewaysNothingWaitsForNoLink) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    SetReplica& group = *lane->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const Index before = group.replica().status().last;
    const auto work = [&] {
        replica::Applied applied;
        applied.group = kSet;
        applied.index = group.replica().applied();
        applied.work.any = true;
        applied.work.quiet = true;
        lane->on_applied(applied);
    };
    crowded_ = true;
    work();
    run(10);
    EXPECT_EQ(group.replica().status().last, before.next());
    EXPECT_EQ(quiet_steps_, 1);
    crowded_ = false;
    work();
    run(10);
    EXPECT_EQ(group.replica().status().last, before.next().next());
    EXPECT_EQ(quiet_steps_, 1);
}

// Each step that ends the sessions of a fleet holds up the publishes of all others.
TEST_F(CoreTest, AfterASlowStepTheSessionsOfAFleetThatHasLeftWait) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    constexpr std::uint64_t kFleet = 1'000;
    std::string frames;
    for (std::uint64_t device = 0; device < kFleet; ++device) {
        const std::string id = "d" + std::to_string(device);
        Open open;
        open.client_id = id;
        add(open, frames);
    }
    send(std::exchange(frames, {}));
    run(100);
    const auto sessions = [this] { return state_->machine().statistics().sessions; };
    ASSERT_EQ(sessions(), kFleet);
    for (std::uint64_t epoch = 1; epoch <= kFleet; ++epoch) {
        add(Close{epoch, CloseReason::kNormal, std::nullopt}, frames);
    }
    send(frames);
    // The entry with the DISCONNECTs is applied, and the first step takes 100 ms.
    end_turn();
    for (const std::uint64_t seq : std::exchange(appended_, {})) {
        lane->on_wal_append_synced(kSet, seq);
    }
    log_hangs_ = true;
    run(100);
    const std::uint64_t noted = sessions();
    log_hangs_ = false;
    run(200);
    EXPECT_EQ(sessions(), noted - 64);
    run(200);
    EXPECT_EQ(sessions(), 0U) << "quick steps follow each other at once";
}

// What a client retains at QoS 0 before it leaves must not undo its will.
TEST_F(CoreTest, WhatQoS0LeavesInTheLogHasItsPlaceAmongTheCommands) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    std::string numbered;
    std::string unlogged;
    add(Open{}, numbered);
    Publish publish;
    publish.topic = "status";
    publish.qos = 0;
    publish.retain = true;
    std::string bytes;
    encode(CommandHeader{{}, 0, seq_ + 1}, publish, bytes);
    append_frame(bytes, unlogged);
    add(Close{1, CloseReason::kWithWill, std::nullopt}, numbered);
    applied_.clear();
    ask(wire::Commands{kSet, 0, 1, stream_, numbered, unlogged});
    run(10);
    EXPECT_THAT(applied_, ::testing::ElementsAre(CommandKind::kOpen, CommandKind::kPublish,
                                                 CommandKind::kClose));
    // A gateway of an older version names no place: behind all it came with, as before.
    numbered.clear();
    unlogged.clear();
    bytes.clear();
    encode(CommandHeader{}, publish, bytes);
    append_frame(bytes, unlogged);
    add(publish, numbered);
    add(Close{1, CloseReason::kWithWill, std::nullopt}, numbered);
    applied_.clear();
    ask(wire::Commands{kSet, 0, 1, stream_, numbered, unlogged});
    run(10);
    EXPECT_THAT(applied_, ::testing::ElementsAre(CommandKind::kPublish, CommandKind::kClose,
                                                 CommandKind::kPublish));
}

TEST_F(CoreTest, OnALowDiskEachMessageOfARunIsRefusedByItself) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    const std::string messages = run_messages({"", "b", ""});
    std::string frames;
    add(PublishRun{1, "c", true, "a", {}, {}, {}, {}, messages}, frames);
    lane->view().disk_low = true;
    applied_.clear();
    send(frames);
    run(10);
    std::erase(applied_, CommandKind::kSetLimits);  // its streams count as full
    EXPECT_EQ(applied_, std::vector(3, CommandKind::kRefused));
    EXPECT_EQ(state_->machine().stream_position(stream_), 3U);
    EXPECT_EQ(lane->find_set(kSet)->counters().refused_for_low_disk, 3U);
}

// However many items wait for the rules: what a gateway asks for because of the entry that made
// them comes behind them.
TEST_F(CoreTest, WhatFollowsFromAnEntryComesBehindWhatItLeftForTheRules) {
    constexpr std::uint64_t kDevices = 1'000;  // one entry, and more than a turn evaluates
    rules.asked = true;
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    std::string opens;
    std::string closes;
    const std::string body = make_body({}, "gone");
    for (std::uint64_t device = 1; device <= kDevices; ++device) {
        const std::string name = "d" + std::to_string(device);
        Open open;
        open.client_id = name;
        open.nonce = device;
        open.will = WillView{"status", body, 0, 0, 1, true};
        add(open, opens);
    }
    for (std::uint64_t epoch = 1; epoch <= kDevices; ++epoch) {
        add(Close{epoch, CloseReason::kLost, std::nullopt}, closes);
    }
    send(opens);
    run(10);
    answer_ = [this, &body] {
        std::string frames;
        Publish online;
        online.topic = "status";
        online.body = body;
        add(online, frames);
        send(frames);
    };
    send(closes);
    run(100);
    ASSERT_EQ(std::count(applied_.begin(), applied_.end(), CommandKind::kPublish), 1);
    const auto publish = std::find(applied_.begin(), applied_.end(), CommandKind::kPublish);
    EXPECT_EQ(std::count(applied_.begin(), publish, CommandKind::kSelfPublish), kDevices);
    EXPECT_TRUE(lane->find_set(kSet)->idle());
}

TEST_F(CoreTest, ABeatCanPassBetweenThePartsOfAFlood) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    std::string closes;
    for (std::uint64_t epoch = 1; epoch <= 10'000; ++epoch) {
        add(Close{epoch, CloseReason::kNormal, std::nullopt}, closes);
    }
    send(closes);
    run(100);
    EXPECT_EQ(std::ranges::count(applied_, CommandKind::kClose), 10'000);
    EXPECT_LE(longest_work_, 2'048U);
}

TEST_F(CoreTest, AWillWaitsForTheRulesFromTheMomentThatOneReadsMessages) {
    rules.reading = false;
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    attach();
    const std::string body = make_body({}, "gone");
    for (const std::uint64_t epoch : {1U, 2U}) {
        Open open;
        open.client_id = "d";
        open.nonce = epoch;
        open.will = WillView{"status", body, 0, 0, 1, true};
        std::string frames;
        add(open, frames);
        add(Close{epoch, CloseReason::kLost, std::nullopt}, frames);
        rules.reading = epoch == 2;
        send(frames);  // before the next tick
        run(100);
        EXPECT_EQ(std::ranges::count(applied_, CommandKind::kSelfPublish), epoch == 2 ? 1 : 0);
    }
}

}  // namespace
}  // namespace causeway::node
