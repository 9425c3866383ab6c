// Node 1 holds a replica that the others have moved away. Its disk finishes one step at a time.
#include "cluster/members/replica_eraser.h"

#include <gtest/gtest.h>

#include "test/cluster/members/control_world.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::node {
namespace {

constexpr GroupId kMoved{1};

struct LeftNode final : ReplicaEraserPorts {
    LeftNode() {
        model.level = kLevel;
        model.groups[kMoved].voters = {NodeId(2), NodeId(3), NodeId(4)};
        leader.group = kMoved;
        leader.leads = leader.settled = true;
        leader.term = Term(5);
        leader.voters = model.groups[kMoved].voters;
        log[kMoved].group = kMoved;
        wal::Batch held;
        held.compaction = wal::CompactionPoint{Index(40), Term(4)};
        entries->append(held);
        boot();
    }
    // What was not finished is lost.
    void boot() {
        disk.clear();
        CoreOptions options;
        options.self = NodeId(1);
        options.founding_sets = {kMoved};
        options.founding_slots = SlotMap::even(kMoved, 1);
        test::TestNode& ports = world.node(1);
        lane.emplace(options, 0, NodeView{.clock = ports, .router = rules, .ports = ports}, ports);
        eraser.emplace(*lane, *this);
        std::vector<wal::GroupSummary> recovered;
        recovered.reserve(log.size());
        for (const auto& [group, summary] : log) {
            recovered.push_back(summary);
        }
        EXPECT_TRUE(eraser->recover(recovered));
        if (!eraser->has_moved_away(kMoved)) {
            open({{Term(5), NodeId(2), Index{}}, entries->last_index(), {}});
        }
    }
    // As a voter: the configuration that it finds in the first entries of the log.
    void open(raft::Start start) {
        start.configurations.clear();
        start.configurations.emplace_back().configuration.voters = {NodeId(1), NodeId(2),
                                                                    NodeId(3)};
        replica::ReplicaOptions options;
        options.group = kMoved;
        options.raft.id = NodeId(1);
        options.erased = eraser->erased_log_end(kMoved);
        lane->add_set(options, start, *entries, state::Machine(kv));
    }
    void look(const std::function<void()>& meanwhile = [] {}) {
        world.run(2'000);
        if (eraser->tick_needs_reports(model)) {
            meanwhile();
            Reports reports;
            reports[NodeId(2)].groups = {leader};
            reports[NodeId(1)].room_bytes = room_bytes;
            eraser->on_reports(reports);
        }
    }
    void finish(int steps = 10) {
        for (; steps > 0 && !disk.empty(); --steps, disk.pop_front()) {
            disk.front()();
        }
    }
    void come_back() {
        EXPECT_FALSE(eraser->start_state_for_empty_replica(kMoved));
        finish();
        const auto start = eraser->start_state_for_empty_replica(kMoved);
        ASSERT_TRUE(start);
        EXPECT_EQ(start->hard_state, (raft::HardState{Term(5), NodeId(2), Index{}}));
        open(*start);
    }
    bool votes_for(std::uint64_t last) {
        SetReplica& group = *lane->find_set(kMoved);
        group.step(
            {NodeId(3), NodeId(1), Term(6), raft::VoteRequest{Index(last), Term(4), false, true}});
        return group.replica().status().vote == NodeId(3);
    }
    // Node 1 votes, and the first chunk of a snapshot of 1,000 bytes arrives.
    void be_sent_a_snapshot() {
        model.groups[kMoved].voters = leader.voters = {NodeId(1), NodeId(2), NodeId(3)};
        leader.bytes = 1'000;
        leader.members = {{NodeId(1), Index(40), false, true, true},
                          {NodeId(2), Index(90), true, false, true},
                          {NodeId(3), Index(90), true, false, true}};
        wire::SnapshotChunk chunk{kMoved, {Index(80), Term(5), {}}, 1, 0, false, {}};
        chunk.meta.configuration.voters = {NodeId(1), NodeId(2), NodeId(3)};
        lane->find_set(kMoved)->snapshots().take(NodeId(2), chunk);
    }
    bool holds() { return lane->find_set(kMoved) != nullptr; }

    void append_durably(wal::Batch batch, std::function<void()> done) override {
        disk.emplace_back([this, batch = std::move(batch), done = std::move(done)] {
            if (batch.remove) {
                log.erase(batch.group);
                entries = std::make_unique<test::MemoryLog>();
            } else {
                log[batch.group].group = batch.group;
                log[batch.group].hard_state = batch.hard_state->view();
                if (batch.configuration) {
                    log[batch.group].configuration = batch.configuration->view();
                }
            }
            done();
        });
    }
    void close_set(GroupId) override {}
    void erase_set_table(GroupId, std::function<void(bool)> done) override {
        disk.emplace_back([this, done = std::move(done)] {
            has_state = has_state && disk_full;
            done(!disk_full);
        });
    }

    test::World world{1};  // for its clock; its node does not run
    test::NoRules rules;
    sim::MemoryKv kv;
    std::unique_ptr<test::MemoryLog> entries = std::make_unique<test::MemoryLog>();
    std::map<GroupId, wal::GroupSummary> log;
    bool has_state = true;
    bool disk_full = false;
    std::uint64_t room_bytes = 1'200;
    std::deque<std::function<void()>> disk;
    control::Model model;
    GroupReport leader;
    std::optional<Lane> lane;
    std::optional<ReplicaEraser> eraser;
};

void crash_after(int steps) {
    SCOPED_TRACE(steps);
    LeftNode node;
    node.look();
    node.finish(steps);
    node.boot();
    EXPECT_EQ(node.holds(), node.log.size() == 1 && node.log.contains(kMoved));
    node.look();
    node.finish();
    EXPECT_FALSE(node.holds() || node.has_state || node.log.contains(kMoved));
    node.come_back();
    node.boot();
    ASSERT_TRUE(node.holds());
    EXPECT_FALSE(node.votes_for(39));
    EXPECT_TRUE(node.votes_for(40));
}

TEST(ReplicaEraser, ACrashAtAnyStepEndsWithTheSpaceFreeAndTheVoteBound) {
    for (int steps = 0; steps <= 4; ++steps) {
        crash_after(steps);
    }
}

TEST(ReplicaEraser, AVoterThatIsGivenUpComesBackEmptyWithItsVoteAndItsMembers) {
    LeftNode node;
    raft::Configuration founders;
    founders.voters = {NodeId(1), NodeId(2), NodeId(3)};
    node.model.groups[kMoved].voters = {NodeId(1), NodeId(2), NodeId(3)};
    wal::GroupSummary& held = node.log[kMoved];
    held.hard_state = replica::encode_hard_state({Term(5), NodeId(2), Index(40)});
    held.configuration = raft::encode(founders).view();
    held.last = Index(40);
    held.last_term = Term(4);
    EXPECT_FALSE(ReplicaEraser::erasure_request_batch(GroupId(2), {held}));
    node.append_durably(ReplicaEraser::erasure_request_batch(kMoved, {held}).value(), [] {});
    node.finish();
    node.boot();
    node.look();
    node.finish();
    EXPECT_FALSE(node.holds() || node.has_state);
    node.come_back();
    EXPECT_EQ(
        node.eraser->start_state_for_empty_replica(kMoved)->configurations.at(0).configuration,
        founders);
    EXPECT_EQ(node.log[kMoved].configuration, raft::encode(founders).view());
    EXPECT_FALSE(node.votes_for(39));
    EXPECT_TRUE(node.votes_for(40));
}

// The best log may lack the word that this voter's removal is committed, and then needs its vote.
TEST(ReplicaEraser, ACandidateCallsBackOnlyAReplicaThatWasErasedHere) {
    LeftNode node;
    node.look();
    node.finish();
    EXPECT_FALSE(node.eraser->start_state_for_empty_replica(GroupId(2), true));
    EXPECT_FALSE(node.eraser->start_state_for_empty_replica(kMoved, true));
    node.finish();
    node.open(node.eraser->start_state_for_empty_replica(kMoved, true).value());
    EXPECT_FALSE(node.votes_for(39));
    EXPECT_TRUE(node.votes_for(40));
    node.leader.term = Term(6);
    node.look();
    node.finish();
    EXPECT_FALSE(node.holds() || node.log.contains(kMoved));
}

TEST(ReplicaEraser, AnAbandonedChildIsErasedWithoutItsLeadersWord) {
    LeftNode node;
    node.leader.leads = false;
    node.model.growth.last_child = node.model.growth.split.child = kMoved;
    node.look();
    EXPECT_TRUE(node.holds());
    node.model.growth.split = {};
    node.look();
    node.finish();
    EXPECT_FALSE(node.holds() || node.has_state || node.log.contains(kMoved));
}

TEST(ReplicaEraser, NothingIsErasedWhileThereIsADoubt) {
    const std::vector<std::function<void(LeftNode&)>> doubts{
        [](LeftNode& node) { node.model.level = kLevelServedMin - 1; },
        [](LeftNode& node) { node.leader.leads = false; },
        [](LeftNode& node) { node.leader.settled = false; },
        [](LeftNode& node) { node.leader.term = Term(4); },
        [](LeftNode& node) { node.leader.learners = {NodeId(1)}; },
        [](LeftNode& node) { node.leader.voters.front() = NodeId(1); }};
    for (const auto& doubt : doubts) {
        LeftNode node;
        doubt(node);
        node.look();
        EXPECT_TRUE(node.holds()) << &doubt - doubts.data();
    }
    LeftNode called;
    called.look([&] {
        called.lane->find_set(kMoved)->step({NodeId(2), NodeId(1), Term(5), raft::Heartbeat{}});
    });
    EXPECT_TRUE(called.holds());
}

TEST(ReplicaEraser, AVoterMakesRoomForASnapshotAndKeepsItsVoteThroughACrashAtAnyStep) {
    for (int steps = 1; steps <= 4; ++steps) {
        SCOPED_TRACE(steps);
        LeftNode node;
        node.be_sent_a_snapshot();
        node.look();
        node.finish(steps);
        node.boot();
        node.look();
        node.finish();
        EXPECT_FALSE(node.holds() || node.has_state || node.log.contains(kMoved));
        node.come_back();
        EXPECT_EQ(node.eraser->start_state_for_empty_replica(kMoved)
                      ->configurations.at(0)
                      .configuration.voters.size(),
                  3U);
        EXPECT_FALSE(node.votes_for(39));
        EXPECT_TRUE(node.votes_for(40));
    }
}

TEST(ReplicaEraser, AVoterKeepsItsTableWhileThereIsADoubt) {
    const std::vector<std::function<void(LeftNode&)>> doubts{
        [](LeftNode& node) { node.room_bytes = 1'250; },
        [](LeftNode& node) { node.leader.leads = false; },
        [](LeftNode& node) { node.leader.settled = false; },
        [](LeftNode& node) { node.leader.term = Term(6); },
        [](LeftNode& node) { node.leader.members[0].refilled = false; },
        [](LeftNode& node) { node.leader.members[2].heard = false; },
        [](LeftNode& node) { node.leader.members[2].caught_up = false; },
        [](LeftNode& node) { node.leader.members[2].match = Index(40); },
        [](LeftNode& node) { node.leader.voters.pop_back(); }};
    for (const auto& doubt : doubts) {
        LeftNode node;
        node.be_sent_a_snapshot();
        doubt(node);
        node.look();
        EXPECT_TRUE(node.holds()) << &doubt - doubts.data();
    }
}

TEST(ReplicaEraser, ASnapshotThatDidFitCostsTheTableOnlyWhenItsChunksWait) {
    LeftNode node;
    node.room_bytes = 2'000;
    node.be_sent_a_snapshot();
    node.look();
    node.room_bytes = 1'100;
    node.look();
    EXPECT_TRUE(node.holds());
    node.lane->view().disk_pressure.has_space_for_snapshot_chunks = false;
    node.look();
    EXPECT_FALSE(node.holds());
}

TEST(ReplicaEraser, AReplicaComesBackOnlyWhenItsOldStateIsGone) {
    LeftNode node;
    node.disk_full = true;
    node.look();
    node.finish();
    EXPECT_FALSE(node.eraser->start_state_for_empty_replica(kMoved));
    EXPECT_TRUE(node.disk.empty());
    node.disk_full = false;
    node.look();
    node.finish();
    EXPECT_FALSE(node.has_state);
    node.come_back();
}

TEST(ReplicaEraser, AnEmptyReplicaDoesNotStandHoweverOftenItHasLeft) {
    LeftNode node;
    for (int round = 0; round < 2; ++round) {
        node.look();
        node.finish();
        node.come_back();
    }
    replica::Replica& replica = node.lane->find_set(kMoved)->replica();
    replica.step({NodeId(2), NodeId(1), Term(5), raft::Heartbeat{}});
    replica.step({NodeId(2), NodeId(1), Term(5), raft::TimeoutNow{}});
    replica.campaign();
    for (int tick = 0; tick < 1'000; ++tick) {
        replica.tick();
    }
    EXPECT_EQ(replica.status().soft_state.role, raft::Role::kFollower);
    EXPECT_FALSE(node.votes_for(39));
}

}  // namespace
}  // namespace causeway::node
