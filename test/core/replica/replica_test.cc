// When a replica stands for election and when it had better not. A log in memory whose fsyncs the
// test holds back, an apply that is as far as the test says, and nobody who answers.
#include "core/replica/replica.h"
#include "core/message/command.h"
#include "test/core/trace/traced.h"

#include <gtest/gtest.h>

namespace causeway::replica {
namespace {

constexpr std::uint64_t kEntries = 500;

class Log final : public raft::LogReader {
public:
    [[nodiscard]] Index first_index() const override { return Index(1); }
    [[nodiscard]] Index last_index() const override { return Index(kEntries); }
    [[nodiscard]] Term term_at(Index index) const override {
        return Term(index.value() == 0 ? 0 : 1);
    }
    void entries(Index from, std::size_t, std::vector<raft::Entry>& out) const override {
        out.push_back(raft::Entry{Term(1), from, raft::EntryKind::kEmpty, {}});
    }
    [[nodiscard]] std::optional<raft::SnapshotMeta> snapshot() const override { return {}; }
};

class ReplicaTest : public ::testing::Test, public ReplicaPorts {
protected:
    ReplicaTest() {
        ReplicaOptions options;
        options.group = GroupId(1);
        options.raft.id = NodeId(1);
        options.recorder = &kept_;
        raft::Configuration voters;
        voters.voters = {NodeId(1), NodeId(2), NodeId(3)};
        raft::Start start;
        start.hard_state = {Term(1), NodeId(2), Index(kEntries)};
        start.configurations = {{Index(0), voters}};
        replica_ = std::make_unique<Replica>(options, start, log_, *this);
    }

    void append(GroupId, std::uint64_t seq, wal::Batch batch) override {
        appended_ = seq;
        if (!batch.entries.empty()) {
            appended_index_ = Index(kEntries + 1);
        }
    }
    void apply(GroupId, std::vector<raft::Entry> entries) override {
        given_ = entries.back().index;
    }
    void send(GroupId, const raft::Message& message) override {
        if (const auto* vote = std::get_if<raft::VoteRequest>(&message.body)) {
            ++(vote->pre ? pre_votes_ : votes_);
        }
        if (const auto* vote = std::get_if<raft::VoteResponse>(&message.body)) {
            granted_ += vote->granted ? 1 : 0;
        }
        transfers_ += std::holds_alternative<raft::TimeoutNow>(message.body) ? 1 : 0;
    }
    void send_snapshot(GroupId, raft::Message) override {}
    void install(GroupId, const raft::SnapshotMeta&) override {}
    void on_role(GroupId, bool) override {}

    // Longer than any election timeout.
    void wait(unsigned ticks = 200) {
        for (unsigned i = 0; i < ticks; ++i) {
            replica_->tick();
            replica_->drain();
        }
    }
    void hear(raft::VoteResponse body, Term term) {
        replica_->step(
            raft::Message{.from = NodeId(2), .to = NodeId(1), .term = term, .body = body});
        replica_->drain();
    }
    void sync() {
        replica_->on_append_done(appended_);
        replica_->drain();
    }
    void lead() {
        replica_->on_applied(given_);
        while (votes_ == 0) {
            wait(1);
            hear({.pre = true, .granted = true}, Term(2));
            sync();
        }
        hear({.pre = false, .granted = true}, Term(2));
        ASSERT_TRUE(replica_->raft().leads());
    }

    trace::KeptSteps kept_;
    Log log_;
    std::unique_ptr<Replica> replica_;
    std::uint64_t appended_ = 0;
    Index given_;
    Index appended_index_;
    int pre_votes_ = 0;
    int votes_ = 0;
    int granted_ = 0;
    int transfers_ = 0;
};

TEST_F(ReplicaTest, AFollowerTellsOfATracedMessageOnlyAfterItsFsync) {
    std::string entry;
    begin_entry(1, entry);
    append_frame("a command", entry);
    EntrySteps leader(nullptr, GroupId(1));
    leader.add({{}, 7});
    leader.close(entry);
    raft::AppendRequest request;
    request.prev_index = Index(kEntries);
    request.prev_term = Term(1);
    request.entries = {
        {Term(1), Index(kEntries + 1), raft::EntryKind::kCommand, SharedBytes::copy(entry)}};
    replica_->step({.from = NodeId(2), .to = NodeId(1), .term = Term(1), .body = request});
    replica_->drain();
    EXPECT_TRUE(kept_.all.empty());
    sync();
    ASSERT_EQ(trace::lines_of(kept_.all), trace::Lines{"durable"});
    EXPECT_EQ(kept_.all[0].mark.message, 7U);
    EXPECT_EQ(kept_.all[0].index, kEntries + 1);
}

TEST_F(ReplicaTest, WhoLearnsThatItLacksACommittedEntryVotesForNoLogWithoutIt) {
    replica_->drain();
    replica_->on_applied(given_);
    const Index lost(kEntries + 1);
    const raft::AppendRequest probe{.prev_index = lost, .prev_term = Term(1), .commit = lost};
    replica_->step({.from = NodeId(2), .to = NodeId(1), .term = Term(1), .body = probe});
    wait();
    EXPECT_EQ(pre_votes_, 0) << "not even for its own";
    const auto ask = [this](Index last) {
        const raft::VoteRequest request{.last_index = last, .last_term = Term(1)};
        replica_->step({.from = NodeId(3), .to = NodeId(1), .term = Term(2), .body = request});
        replica_->drain();
        sync();
    };
    ask(Index(kEntries));
    EXPECT_EQ(granted_, 0);
    ask(lost);
    EXPECT_EQ(granted_, 1);
}

TEST_F(ReplicaTest, AnEntryThatIsNotCommittedBindsNoVote) {
    replica_->drain();
    replica_->on_applied(given_);
    const raft::AppendRequest probe{
        .prev_index = Index(kEntries + 1), .prev_term = Term(1), .commit = Index(kEntries)};
    replica_->step({.from = NodeId(2), .to = NodeId(1), .term = Term(1), .body = probe});
    wait();
    EXPECT_GT(pre_votes_, 0);
}

TEST_F(ReplicaTest, ALeaderKnowsHowLongItsEntriesHaveWaited) {
    replica_->drain();
    lead();
    sync();
    const auto from_follower = [this](auto body) {
        replica_->step({.from = NodeId(2), .to = NodeId(1), .term = Term(2), .body = body});
        wait(1);
    };
    for (int i = 0; i < 300; ++i) {
        from_follower(raft::HeartbeatResponse{});
    }
    EXPECT_EQ(replica_->stuck_ticks(), 300U);
    from_follower(raft::AppendResponse{.index = appended_index_});
    replica_->on_applied(given_);
    wait(5);
    EXPECT_EQ(replica_->stuck_ticks(), 0U);
}

TEST_F(ReplicaTest, WhoHasMuchToApplyDoesNotStand) {
    replica_->drain();
    EXPECT_GT(given_, Index(0));
    wait();
    EXPECT_EQ(pre_votes_, 0);
    replica_->on_applied(Index(kEntries - 200));
    wait();
    EXPECT_EQ(pre_votes_, 0);
    replica_->on_applied(Index(kEntries - 100));
    wait();
    EXPECT_GT(pre_votes_, 0);
}

TEST_F(ReplicaTest, WhoseApplyLagsDeclinesATransfer) {
    const auto from_leader = [this](auto body) {
        replica_->step({.from = NodeId(2), .to = NodeId(1), .term = Term(1), .body = body});
        wait(2);
        sync();
    };
    replica_->drain();
    for (std::uint64_t left = 70; left > 10; --left) {
        replica_->on_applied(Index(kEntries - left));
        from_leader(raft::Heartbeat{});
    }
    from_leader(raft::TimeoutNow{});
    EXPECT_EQ(replica_->term(), Term(1));
    replica_->on_applied(Index(kEntries));
    from_leader(raft::Heartbeat{});
    from_leader(raft::TimeoutNow{});
    EXPECT_EQ(replica_->term(), Term(2));
}

TEST_F(ReplicaTest, WhileSnapshotChunksComeItDoesNotStand) {
    replica_->drain();
    replica_->on_applied(given_);
    replica_->on_applied(Index(kEntries));
    replica_->hold_elections(true);
    wait();
    EXPECT_EQ(pre_votes_, 0);
    replica_->hold_elections(false);
    wait();
    EXPECT_GT(pre_votes_, 0);
}

TEST_F(ReplicaTest, ALeaderWhoseLogFinishesNothingHandsOver) {
    replica_->drain();
    lead();
    const auto confirm = [this](unsigned ticks) {
        for (; ticks != 0; --ticks) {
            for (const NodeId from : {NodeId(2), NodeId(3)}) {
                replica_->step({from, NodeId(1), replica_->term(),
                                raft::AppendResponse{.index = appended_index_}});
            }
            wait(1);
        }
    };
    confirm(99);
    EXPECT_EQ(transfers_, 0);
    confirm(3);
    EXPECT_EQ(transfers_, 1);
}

TEST_F(ReplicaTest, WhileItsVoteIsNotDurableItDoesNotStandAgain) {
    replica_->drain();
    replica_->on_applied(Index(kEntries));
    wait();
    hear({.pre = true, .granted = true}, Term(2));
    const int asked = pre_votes_;
    wait(300);
    EXPECT_EQ(pre_votes_, asked);
    sync();
    sync();
    wait();
    EXPECT_GT(pre_votes_, asked);
}

// A set's first time is right, or its timers would all be due when it became right.
TEST_F(ReplicaTest, WhoBeginsToLeadWaitsForTheTime) {
    replica_->know_time(false);
    replica_->drain();
    lead();
    sync();
    raft::AppendResponse matched{.index = appended_index_};
    replica_->step(raft::Message{
        .from = NodeId(2), .to = NodeId(1), .term = replica_->term(), .body = matched});
    replica_->drain();
    ASSERT_EQ(given_, appended_index_);
    replica_->on_applied(given_);
    replica_->drain();
    EXPECT_TRUE(replica_->lacks_time());
    EXPECT_FALSE(replica_->serving());
    replica_->know_time(true);
    replica_->drain();
    EXPECT_TRUE(replica_->serving());
    EXPECT_EQ(replica_->stamp(5, 1'700'000'000'000), 1'700'000'000'000U);
    // What serves goes on with a clock that nobody confirms: it only counts from here.
    replica_->know_time(false);
    replica_->drain();
    EXPECT_TRUE(replica_->serving());
    EXPECT_EQ(replica_->stamp(8, 0), 1'700'000'000'003U);
}

}  // namespace
}  // namespace causeway::replica
