// A child is founded, follows its parent and is born.
#include "test/cluster/sets/mirror_world.h"

namespace causeway::node::mirror_test {
namespace {

using Action = Split::Action;

TEST_F(Mirror, FollowsWithoutATickAndServesNobody) {
    put(20);
    mirror();
    put(20);
    EXPECT_TRUE(mirrors_exactly(2));
    EXPECT_GE(child().replica().applied(), parent().replica().applied());
    EXPECT_FALSE(child().serving());
    EXPECT_FALSE(host(3).told.contains(kChild));
    EXPECT_TRUE(host(3).set(kChild).is_mirror()) << "an empty replica";
}

TEST_F(Mirror, IsFoundedOnlyWhenPreparedAndOnlyOnce) {
    found();
    EXPECT_EQ(child().mirror().copied_bytes, 0U);
    mirror();
    const std::uint64_t copied = child().mirror().copied_bytes;
    found();
    EXPECT_EQ(child().mirror().copied_bytes, copied);

    // Erased: only its term is left.
    wal::Batch kept;
    kept.hard_state = SharedBytes::take(replica::encode_hard_state({child().replica().term()}));
    host(2).lane->remove_set(kChild);
    host(2).held.erase(kChild);
    host(2).held[kChild].log.append(kept);
    host(2).open(kChild);
    found();
    EXPECT_EQ(child().mirror().copied_bytes, 0U);
}

TEST_F(Mirror, AFoundingThatFailedOrCrashedBeginsAgain) {
    put(50);
    order(Action::kPrepare);
    host(2).store_refuses = true;
    found();
    EXPECT_FALSE(child().mirror().founding || child().replica().term());
    host(2).store_refuses = false;
    host(2).lane->view().mirror_limits.copy_bytes_per_s = 20'000;
    found();
    ASSERT_TRUE(child().mirror().founding);
    host(2).open(kChild);
    found();
    run(3'000);
    EXPECT_TRUE(mirrors_exactly(2));
}

TEST_F(Mirror, CopiesKeepToTheLimit) {
    put(100);
    host(2).lane->view().mirror_limits.copy_bytes_per_s =
        2'000;  // a chunk takes longer than a sender's patience
    order(Action::kPrepare);
    found();
    run(19'500);
    EXPECT_NEAR(static_cast<double>(child().mirror().copied_bytes), 40'000, 4'500);
    run(35'000);
    ASSERT_TRUE(mirrors_exactly(2));
    const std::uint64_t table_bytes = child().mirror().copied_bytes;
    add_to_child(3, false);
    run(19'500);
    EXPECT_NEAR(static_cast<double>(child().mirror().copied_bytes - table_bytes), 40'000, 4'500);
    run(35'000);
    EXPECT_TRUE(mirrors_exactly(3));
}

// Node 3 leaves the parent, and returns without its state.
class MovedReplica : public Mirror {
protected:
    static constexpr std::uint64_t kTableBytes = 12U << 20U;

    // How much was copied after 100 ms.
    std::uint64_t copied_to_learner(bool voter_is_away) {
        raft::Configuration next{{NodeId(1), NodeId(2)}, {}};
        EXPECT_TRUE(parent().replica().propose_configuration(next));
        run(500);
        put(static_cast<int>(kTableBytes >> 15U), 32U << 10U);
        host(1).held[kParent].state->store();
        parent().replica().compact(parent().replica().applied());
        next.learners.push_back(NodeId(3));
        EXPECT_TRUE(parent().replica().propose_configuration(next));
        settle();
        if (voter_is_away) {
            host(1).lane->view().level_by_linked_peer.erase(NodeId(2));
        }
        for (int ticks = 0; ticks < 100 && parent().snapshots().copied_bytes() == 0; ++ticks) {
            run(10);
        }
        run(90);
        return parent().snapshots().copied_bytes();
    }
};

TEST_F(MovedReplica, IsCopiedAtALimitedRate) {
    EXPECT_NEAR(static_cast<double>(copied_to_learner(false)),
                SnapshotTransfers::kReplicaMoveBytesPerS / 10.0, 1U << 20U);
    run(1'000);
    EXPECT_EQ(host(3).table(kParent), host(1).table(kParent));
}

TEST_F(MovedReplica, IsCopiedAtOnceWhileAVoterIsAway) {
    EXPECT_GE(copied_to_learner(true), kTableBytes);
}

TEST_F(Mirror, EveryReplicaKeepsWhatTheChildLacks) {
    mirror();
    lose_entries();
    put(30);
    run(2'000);
    const Index followed = child().split().followed;
    EXPECT_LE(host(3).set(kParent).compaction_limit(), followed);
    lost_ = nullptr;
    run(2'000);
    EXPECT_GE(host(3).set(kParent).compaction_limit(), raft::after(followed, 30));
    const Index idle = parent().replica().applied();
    run(3'000);
    EXPECT_EQ(parent().replica().applied(), idle);
    order(Action::kAbandon);
    EXPECT_EQ(parent().compaction_limit(), parent().replica().applied());
}

TEST_F(Mirror, ANewLeaderGoesOnWhereTheOldOneWas) {
    mirror();
    add_to_child(3, false);
    child().nudge();
    run(100);
    EXPECT_TRUE(child().replica().raft().configuration_settled());
    add_to_child(3, true);
    ASSERT_TRUE(child().replica().hand_over());
    put(10);
    run(100);
    ASSERT_TRUE(host(3).set(kChild).replica().serving());
    EXPECT_TRUE(mirrors_exactly(2) && mirrors_exactly(3));
}

TEST_F(Mirror, AnEntryAboveEveryWindowPasses) {
    mirror();
    lose_entries();
    put(1, 17U << 20);
    put(3);
    lost_ = nullptr;
    run(400);
    EXPECT_TRUE(mirrors_exactly(2));
}

TEST_F(Mirror, TheParentDividesOnlyWhenTheChildIsCloseBehind) {
    mirror();
    lose_entries();
    put(1);
    order(Action::kDivide);
    run(2'000);
    lost_ = nullptr;
    run(2'000);
    EXPECT_FALSE(parent().split().divided) << "that order is too old";
    order(Action::kDivide);
    EXPECT_TRUE(parent().split().divided && child().serving());
    for (Host& one : hosts_) {
        EXPECT_EQ(one.told[kChild], NodeId(2));
    }
    EXPECT_EQ(parent().split().stage, SplitStage::kSettled);
    EXPECT_EQ(child().split().stage, SplitStage::kSettled);
}

TEST_F(Mirror, IsBornThoughTheParentNeverHasALeaderAgain) {
    mirror();
    host(2).set(kParent).hold(true);
    host(3).set(kParent).hold(true);
    lost_ = [](NodeId, const wire::Frame& frame) {
        const auto* given = std::get_if<wire::ParentEntries>(&frame);
        const auto* raft = std::get_if<wire::RaftFrame>(&frame);
        return (given != nullptr && !given->entries.empty()) ||
               (raft != nullptr && raft->message.to == NodeId(2));
    };
    order(Action::kDivide);
    ASSERT_TRUE(host(3).set(kParent).split().divided);
    ASSERT_TRUE(child().is_mirror());
    lost_ = [](NodeId from, const wire::Frame&) { return from == NodeId(1); };
    run(400);
    EXPECT_TRUE(child().serving());
}

TEST_F(Mirror, SaysSoWhenNobodyHasTheEntries) {
    mirror();
    const auto compact = [this](std::uint64_t nodes) {
        lose_entries();
        put(3);
        run(50);
        for (std::uint64_t id = 1; id <= nodes; ++id) {
            replica::Replica& one = host(id).set(kParent).replica();
            EXPECT_TRUE(one.compact(one.applied()));
        }
        lost_ = nullptr;
        run(11'000);
    };
    compact(2);
    EXPECT_TRUE(mirrors_exactly(2));
    EXPECT_FALSE(child().mirror().stranded);
    compact(3);
    EXPECT_TRUE(child().mirror().stranded);
}

TEST_F(Mirror, ALoopGetsWhatTheChildGaveBeforeItAttached) {
    ask(1, wire::OpenStream{kParent, 0, 1});
    EXPECT_EQ(host(1).opened.layout, "");
    const StreamId stream = host(1).opened.stream;
    mirror();
    order(Action::kDivide);
    EXPECT_EQ(host(1).news[kParent].at(0).child, kChild);
    std::string command;
    encode(CommandHeader{{}, stream, kSplitLeap + 1}, RecordDelete{"none"}, command);
    child().propose(command);
    settle();
    ask(2, wire::AttachStream{kChild, 0, 2, stream, Index{}});
    EXPECT_EQ(host(2).welcomed, kSplitLeap + 1);
    ASSERT_EQ(host(2).news[kChild].size(), 1U);
    child().declare_dead(stream);
    parent().declare_dead(stream);
    run(1'000);
    EXPECT_EQ(host(2).held[kChild].state->ring_bytes(), 0U);

    ask(1, wire::OpenStream{kParent, 1, 1});
    SetLayout layout{kParent, SlotMap::even(kParent, 1)};
    layout.slots.divide(kParent, kChild);
    command.clear();
    encode(CommandHeader{}, layout, command);
    EXPECT_EQ(host(1).opened.layout, command);
}

TEST_F(Mirror, QosZeroOfTheOldLayoutIsDroppedCountedAndCredited) {
    ask(1, wire::OpenStream{kParent, 0, 1});
    const StreamId stream = host(1).opened.stream;
    mirror();
    order(Action::kDivide);
    std::string topic = "t";
    while (host(1).held[kParent].state->machine().layout()->slots.set_of(topic) != kParent) {
        topic += "t";
    }
    std::string frames;
    for (const std::uint64_t place : {std::uint64_t{1}, kSplitLeap + 1}) {
        Publish publish;
        publish.topic = topic;
        std::string command;
        encode(CommandHeader{{}, 0, place}, publish, command);
        append_frame(command, frames);
    }
    ask(1, wire::Commands{kParent, 0, 1, stream, {}, frames});
    EXPECT_EQ(parent().counters().qos0_dropped_between_sets, 1U);
    EXPECT_EQ(host(1).news[kParent].back().unlogged_bytes_done, frames.size());
}

TEST_F(Mirror, SetsThatAreHeardOfAreBoundedAndShareTheWindows) {
    wire::Ping ping;
    for (std::uint32_t set = 2; set < 5'000; ++set) {
        ping.led.push_back({GroupId(set), Term(1), Index{}});
    }
    carry(NodeId(3), NodeId(1), ping);
    settle();
    EXPECT_EQ(host(1).told.size(), kSlots);
    lost_ = [](NodeId from, const wire::Frame&) { return from == NodeId(3); };
    put(60);
    EXPECT_LE(parent().replica().status().peers.at(2).window_bytes, (32U << 20) / kSlots);
}

}  // namespace
}  // namespace causeway::node::mirror_test
