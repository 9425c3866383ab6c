// A node's core with its ports by hand: whose clock counts, whose QoS 0 of another set, and when
// long work goes on.
#include "cluster/node/core.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <numeric>

#include "core/message/body.h"
#include "core/replica/wal_reader.h"
#include "core/state/machine.h"
#include "test/cluster/node/control_world.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::node {
namespace {

constexpr GroupId kSet{1};
constexpr GroupId kOther{2};
constexpr std::uint64_t kSecondMs = 1'000;
constexpr std::uint64_t kHourMs = 3'600'000;

// Node 1 of three, alone in holding set 1; what it asks for is done at the end of a step.
class CoreTest : public ::testing::Test, public Ports, public Clock, public replica::SetSink {
protected:
    CoreTest() {
        options_.self = NodeId(1);
        options_.uuid = 0xA;
        options_.boot = 1;
        options_.sets = {kSet, kOther};
        options_.nodes = 3;
        options_.slots = SlotMap::even(kSet, 2);
        core_.emplace(options_, *this, rules_, *this);
        for (const std::uint64_t peer : {2, 3}) {
            core_->on_peer_up(NodeId(peer), peer, 1);
            core_->on_connected(NodeId(peer));
        }
    }
    void lead_the_set(SetMs time = 0) {
        raft::Configuration alone;
        alone.voters.push_back(options_.self);
        if (voter_) {
            alone.voters.push_back(voter_);
        }
        if (learner_) {
            alone.learners.push_back(learner_);
        }
        log_.append(replica::bootstrap_batch(kSet, alone));
        auto machine = std::make_unique<state::Machine>(kv_);
        ASSERT_TRUE(machine->load().has_value());
        replica::ReplicaOptions replica;
        replica.group = kSet;
        replica.raft.id = options_.self;
        core_->add_set(replica, log_.start(Index{}), log_, *machine);
        if (time != 0) {
            core_->find_set(kSet)->replica().observe_time(time, now_);
        }
        state_.emplace(kSet, std::move(machine), *this, replica::RingLimits{});
    }
    // Node 2 leads the other set, in term 5.
    void lead_beside_another() {
        lead_the_set();
        run(2 * kSecondMs);
        ping(2, 0, {{kOther, Term(5), Index(10)}});
        run(kSecondMs);
        ASSERT_TRUE(core_->find_set(kSet)->serving());
    }
    void ping(std::uint64_t from, std::int64_t ahead_ms, std::vector<wire::Led> led = {}) {
        wire::Frame frame = wire::Ping{wall_of(ahead_ms), std::move(led)};
        core_->on_frame(NodeId(from), frame);
    }
    void unlogged(std::uint64_t from, std::uint64_t term, std::string_view one = "publish") {
        std::string frames;
        append_frame(one, frames);
        wire::Frame frame = wire::PeerItems{kOther, kSet, 0, std::move(frames), Term(term)};
        core_->on_frame(NodeId(from), frame);
    }
    void run(MonoMs ms) {
        for (const MonoMs end = now_ + ms; now_ < end;) {
            now_ += 10;
            core_->on_tick();
            core_->end_turn();
            while ((!appended_.empty() && !log_hangs_) || !work_.empty() || !to_voter_.empty()) {
                for (const std::uint64_t seq :
                     log_hangs_ ? std::vector<std::uint64_t>{} : std::exchange(appended_, {})) {
                    core_->on_appended(kSet, seq);
                }
                for (const raft::Message& message : std::exchange(to_voter_, {})) {
                    answer_as_voter(message);
                }
                for (replica::Work& work : std::exchange(work_, {})) {
                    state_->take(work);
                }
                EXPECT_FALSE(state_->finish());
                core_->end_turn();
            }
        }
    }
    // It votes for this node, writes down all it is sent, and never stands itself.
    void answer_as_voter(const raft::Message& message) {
        raft::Message answer{voter_, options_.self, message.term, raft::HeartbeatResponse{}};
        if (const auto* vote = std::get_if<raft::VoteRequest>(&message.body)) {
            answer.body = raft::VoteResponse{vote->pre, true};
        } else if (const auto* append = std::get_if<raft::AppendRequest>(&message.body)) {
            const Index last{append->prev_index.value() + append->entries.size()};
            answer.body = raft::AppendResponse{last, false, {}, {}};
        } else if (!std::holds_alternative<raft::Heartbeat>(message.body)) {
            return;
        }
        wire::Frame frame = wire::RaftFrame{kSet, std::move(answer)};
        core_->on_frame(voter_, frame);
    }
    // A gateway loop of this node opens its stream.
    void attach() {
        ask(wire::OpenStream{kSet, 0, 1});
        run(10);
        ASSERT_NE(stream_, 0U);
    }
    void ask(wire::Frame frame) {
        FromLoop message{options_.self, std::move(frame)};
        core_->on_loop(message);
    }
    template <typename Command>
    void add(const Command& command, std::string& frames) {
        std::string bytes;
        encode(CommandHeader{{}, stream_, ++seq_}, command, bytes);
        append_frame(bytes, frames);
    }
    void send(std::string frames) {
        ask(wire::Commands{kSet, 0, 1, stream_, std::move(frames), {}});
    }
    void note_commands(std::string_view entry) {
        ByteReader in(entry);
        in.u8();   // version
        in.u64();  // time
        std::string_view command;
        while (next_frame(in, command)) {
            ByteReader fields(command);
            CommandHeader header;
            ASSERT_TRUE(decode_header(fields, header));
            applied_.push_back(header.kind);
        }
    }
    static bool is_quiet_step(std::string_view entry) {
        ByteReader in(entry);
        in.u8();   // version
        in.u64();  // time
        std::string_view command;
        CommandHeader header;
        if (!next_frame(in, command)) {
            return false;
        }
        ByteReader fields(command);
        return decode_header(fields, header) && header.kind == CommandKind::kStep &&
               !fields.at_end();
    }
    // What the set's time would begin with, against a clock that is right; nullopt: not known.
    std::optional<std::int64_t> time() {
        const std::uint64_t at_boot = core_->view().wall_at_boot_ms;
        if (at_boot == 0) {
            return std::nullopt;
        }
        return static_cast<std::int64_t>(at_boot + now_) - static_cast<std::int64_t>(wall_of(0));
    }
    [[nodiscard]] std::uint64_t wall_of(std::int64_t ahead_ms) const {
        return 1'800'000'000'000 + now_ + static_cast<std::uint64_t>(ahead_ms);
    }

    // Clock.
    [[nodiscard]] MonoMs mono_ms() const override { return now_; }
    [[nodiscard]] std::uint64_t wall_ms() const override { return wall_of(own_ahead_ms_); }
    // Ports.
    void append(GroupId, std::uint64_t seq, wal::Batch batch) override {
        log_.append(batch);
        if (seq != 0) {
            appended_.push_back(seq);
        }
    }
    void apply(GroupId, replica::Work work) override {
        if (std::holds_alternative<replica::UnloggedFromPeer>(work)) {
            ++unlogged_taken_;  // no frames of a real publish
            return;
        }
        if (const auto* entries = std::get_if<replica::ApplyEntries>(&work)) {
            for (const raft::Entry& entry : entries->entries) {
                quiet_steps_ += is_quiet_step(entry.payload.view()) ? 1 : 0;
                note_commands(entry.payload.view());
            }
        }
        work_.push_back(std::move(work));
    }
    void list_streams(GroupId) override {}
    void open_snapshot(GroupId) override {}
    void close_snapshot(GroupId) override {}
    void read_snapshot(GroupId, NodeId, replica::TransferId,
                       const replica::SnapshotRead&) override {}
    void take_snapshot(GroupId, bool) override {}
    void add_snapshot(GroupId, replica::TransferId, std::uint64_t, const SharedBytes&) override {}
    void install_snapshot(GroupId, const raft::SnapshotMeta&) override {}
    void send(NodeId to, const wire::Frame& frame) override {
        const auto* raft = std::get_if<wire::RaftFrame>(&frame);
        if (raft != nullptr && to == voter_) {
            to_voter_.push_back(raft->message);
            ++heard_by_voter_;
        }
        if (const auto* items = std::get_if<wire::PeerItems>(&frame)) {
            items_sent_.push_back(items->items.size());
        }
    }
    [[nodiscard]] bool link_has_room(NodeId) const override {
        constexpr std::size_t kCrowdedBytes = 16U << 20;
        return std::accumulate(items_sent_.begin(), items_sent_.end(), std::size_t{0}) <=
               kCrowdedBytes;
    }
    [[nodiscard]] bool links_crowded() const override { return crowded_; }
    void tell_loop(wire::LoopId, ToLoop) override {}
    void tell_loops(const ToLoop&) override {}
    void queues_ready(std::vector<std::string>) override {}
    void sinks_ready(GroupId, std::vector<std::string>) override {}
    void role_changed(GroupId, bool) override {}
    // SetSink.
    void on_applied(replica::Applied& applied) override { core_->on_applied(applied); }
    void on_opened(GroupId, const replica::Route& to, StreamId stream, Index) override {
        stream_ = stream;
        opened_[to.address.loop] = stream;
    }
    void on_welcome(GroupId, const replica::Route&, std::uint64_t) override {}
    void on_refused(GroupId, const replica::Route&, replica::AttachRefusal) override {}
    void on_news(GroupId, const replica::Route&, Index,
                 std::shared_ptr<const StreamOutputs> outputs) override {
        if (outputs != nullptr && answer_) {
            std::exchange(answer_, nullptr)();
        }
    }
    void on_records(GroupId, const replica::Route&, std::uint64_t, RecordsFound) override {}

    CoreOptions options_;
    NodeId learner_;  // of the set; 0: none
    NodeId voter_;    // beside this node; 0: none
    std::vector<raft::Message> to_voter_;
    int heard_by_voter_ = 0;
    bool log_hangs_ = false;  // what is appended is not durable yet
    std::map<wire::LoopId, StreamId> opened_;
    MonoMs now_ = 1'000;
    std::int64_t own_ahead_ms_ = 0;
    test::NoRules rules_;
    test::MemoryLog log_;
    sim::MemoryKv kv_;
    std::optional<Core> core_;
    std::optional<replica::SetState> state_;
    std::vector<std::uint64_t> appended_;
    std::vector<replica::Work> work_;
    int unlogged_taken_ = 0;
    int quiet_steps_ = 0;
    std::vector<CommandKind> applied_;
    StreamId stream_ = 0;
    std::uint64_t seq_ = 0;
    std::function<void()> answer_;         // what the gateway does when it hears something
    std::vector<std::size_t> items_sent_;  // bytes
    bool crowded_ = false;
};

TEST_F(CoreTest, NoTimeWithoutAMajorityOfClocks) {
    run(kSecondMs);
    EXPECT_EQ(time(), std::nullopt);
    ping(2, 0);
    run(kSecondMs);
    EXPECT_EQ(time(), 0);
}

// The boot clock counts on from what they agreed about, a day long.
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
    ASSERT_TRUE(core_->find_set(kSet)->replica().lacks_time());
    EXPECT_FALSE(core_->find_set(kSet)->serving());
    ping(2, 0);
    run(kSecondMs);
    EXPECT_TRUE(core_->find_set(kSet)->serving());
}

// One that had a time waits, too, when it was just started: how long it was down nobody knows. Then
// it goes on with what it has.
TEST_F(CoreTest, AfterAStartASetWaitsForTheTimeForAWhile) {
    lead_the_set(1'700'000'000'000);
    run(9 * kSecondMs);
    EXPECT_TRUE(core_->find_set(kSet)->replica().lacks_time());
    run(2 * kSecondMs);
    EXPECT_TRUE(core_->find_set(kSet)->serving());
    EXPECT_FALSE(core_->find_set(kSet)->replica().lacks_time());
}

// A replica on an older program performs entries in its own way, and would drift apart.
TEST_F(CoreTest, ASetKeepsToTheOldestProgramOfItsReplicas) {
    constexpr std::uint64_t kAll = 7'000'000;
    const auto limits = [&] {
        run(kSecondMs);
        return state_->machine().limits();
    };
    core_->view().limits.all_inboxes_bytes_max = kAll;
    core_->on_peer_up(NodeId(2), 2, 1, 0);
    learner_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    ASSERT_TRUE(core_->find_set(kSet)->serving());
    EXPECT_EQ(limits().level, 0U);
    EXPECT_EQ(limits().all_inboxes_bytes_max, StateLimits{}.all_inboxes_bytes_max);
    core_->on_peer_down(NodeId(2));
    EXPECT_EQ(limits().level, 0U) << "nobody knows with what program it comes back";
    core_->on_peer_up(NodeId(2), 2, 2);
    EXPECT_EQ(limits().level, kLevel);
    EXPECT_EQ(limits().all_inboxes_bytes_max, kAll);
    core_->on_peer_down(NodeId(2));
    EXPECT_EQ(limits().level, kLevel);
}

// Its data would drift apart: it does not know what the others do.
TEST_F(CoreTest, WhoComesBackWithAnOlderProgramIsToldNothing) {
    voter_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(5 * kSecondMs);
    ASSERT_TRUE(core_->find_set(kSet)->serving());
    ASSERT_EQ(state_->machine().limits().level, kLevel);
    EXPECT_FALSE(core_->leaves_behind(voter_));
    const auto heard = [&] {
        heard_by_voter_ = 0;
        run(5 * kSecondMs);
        return heard_by_voter_;
    };
    EXPECT_NE(heard(), 0);
    core_->on_peer_down(voter_);
    core_->on_connected(voter_);
    EXPECT_EQ(heard(), 0) << "nor while nobody knows what it runs";
    core_->on_peer_up(voter_, 2, 2, 0);
    EXPECT_EQ(heard(), 0);
    EXPECT_TRUE(core_->leaves_behind(voter_));
    core_->on_peer_down(voter_);
    core_->on_peer_up(voter_, 2, 3);
    EXPECT_NE(heard(), 0);
    EXPECT_TRUE(core_->find_set(kSet)->serving());
}

// It was proposed to all when all knew it: what is logged behind it must not take it back.
TEST_F(CoreTest, ALevelThatIsProposedStaysWhoeverLeavesBeforeItIsApplied) {
    core_->on_peer_up(NodeId(2), 2, 1, 0);
    learner_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(3 * kSecondMs);
    ASSERT_TRUE(core_->find_set(kSet)->serving());
    ASSERT_EQ(state_->machine().limits().level, 0U);
    log_hangs_ = true;
    core_->on_peer_up(NodeId(2), 2, 2);
    run(kSecondMs);
    core_->on_peer_down(NodeId(2));
    run(kSecondMs);
    log_hangs_ = false;
    run(kSecondMs);
    EXPECT_EQ(state_->machine().limits().level, kLevel);
}

// A leader that could not hand over serves again in its term, and what it proposed before is
// applied now: it answers nobody who asked since.
TEST_F(CoreTest, AResultFromBeforeAHandOverThatFailedIsNobodysAnswer) {
    voter_ = NodeId(2);
    lead_the_set();
    ping(2, 0);
    run(5 * kSecondMs);
    const SetReplica& group = *core_->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const Term term = group.replica().term();
    log_hangs_ = true;
    ask(wire::OpenStream{kSet, 0, 1});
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
    EXPECT_EQ(core_->find_set(kSet)->counters().unlogged_dropped, 4U);
    replica::Applied applied;
    applied.group = kSet;
    applied.index = core_->find_set(kSet)->replica().applied();
    applied.from_peers_done = one.size() + 10;
    core_->on_applied(applied);
    unlogged(2, 5, one);
    unlogged(2, 5, one);
    EXPECT_EQ(unlogged_taken_, 17);
    EXPECT_EQ(core_->find_set(kSet)->counters().unlogged_dropped, 5U);
}

// Raft's messages are on the same link: a full one is reset.
TEST_F(CoreTest, QoS0ForAnotherSetGoesInFramesOfABoundedSizeWhileTheLinkHasRoom) {
    lead_beside_another();
    constexpr std::size_t kLarge = 1U << 20;
    replica::Applied applied;
    applied.group = kSet;
    applied.index = core_->find_set(kSet)->replica().applied();
    for (int i = 0; i < 70; ++i) {
        applied.unlogged_peers.push_back(state::UnloggedPeers{
            {kOther}, std::string(kLarge, 'x'), core_->find_set(kSet)->replica().term()});
    }
    core_->on_applied(applied);
    EXPECT_EQ(items_sent_.size(), 16U);
    EXPECT_LE(*std::max_element(items_sent_.begin(), items_sent_.end()), kLarge + 100);
    EXPECT_EQ(core_->find_set(kSet)->counters().unlogged_dropped, 54U);
}

// A link that is full is reset, and everything behind it would come back for the same.
TEST_F(CoreTest, LongWorkWaitsForCrowdedLinksButNotForLong) {
    lead_the_set();
    ping(2, 0);
    run(2 * kSecondMs);
    SetReplica& group = *core_->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const auto steps = [&] { return group.replica().status().last; };
    const auto work = [&] {
        replica::Applied applied;
        applied.group = kSet;
        applied.index = group.replica().applied();
        applied.has_work = true;
        core_->on_applied(applied);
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
    SetReplica& group = *core_->find_set(kSet);
    ASSERT_TRUE(group.serving());
    const Index before = group.replica().status().last;
    const auto work = [&] {
        replica::Applied applied;
        applied.group = kSet;
        applied.index = group.replica().applied();
        applied.has_work = true;
        applied.has_quiet_work = true;
        core_->on_applied(applied);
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

// However many items wait for the rules: what a gateway asks for because of the entry that made
// them comes behind them.
TEST_F(CoreTest, WhatFollowsFromAnEntryComesBehindWhatItLeftForTheRules) {
    constexpr std::uint64_t kDevices = 600;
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
    EXPECT_TRUE(core_->find_set(kSet)->idle());
}

}  // namespace
}  // namespace causeway::node
