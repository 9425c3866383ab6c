// A node's core with its ports by hand.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <numeric>

#include "cluster/sets/core.h"
#include "core/replica/wal_reader.h"
#include "core/state/machine.h"
#include "test/cluster/members/control_world.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::node {

inline constexpr GroupId kSet{1};
inline constexpr GroupId kOther{2};
inline constexpr std::uint64_t kSecondMs = 1'000;

// Node 1 of three, alone in holding set 1; what it asks for is done at the end of a step.
class CoreTest : public ::testing::Test,
                 public test::OneLane,
                 public Clock,
                 public replica::SetSink {
protected:
    CoreTest() {
        options_.self = NodeId(1);
        options_.uuid = 0xA;
        options_.boot = 1;
        options_.founding_sets = {kSet, kOther};
        options_.nodes = 3;
        options_.founding_slots = SlotMap::even(kSet, 2);
        make_core(options_, *this);
        for (const std::uint64_t peer : {2, 3}) {
            core->on_peer_up(NodeId(peer), peer, 1);
            core->on_connected(NodeId(peer));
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
        lane->add_set(replica, log_.start(Index{}), log_, *machine);
        if (time != 0) {
            replica::Applied applied;
            applied.time = time;
            lane->find_set(kSet)->on_applied(applied);
        }
        state_.emplace(kSet, std::move(machine), *this, replica::RingLimits{});
    }
    // Node 2 leads the other set, in term 5.
    void lead_beside_another() {
        lead_the_set();
        run(2 * kSecondMs);
        ping(2, 0, {{kOther, Term(5), Index(10)}});
        run(kSecondMs);
        ASSERT_TRUE(lane->find_set(kSet)->serving());
    }
    void ping(std::uint64_t from, std::int64_t ahead_ms, std::vector<wire::Led> led = {}) {
        wire::Frame frame = wire::Ping{wall_of(ahead_ms), std::move(led)};
        core->on_frame(NodeId(from), frame);
    }
    void unlogged(std::uint64_t from, std::uint64_t term, std::string_view one = "publish") {
        std::string frames;
        append_frame(one, frames);
        wire::Frame frame = wire::PeerItems{kOther, kSet, 0, std::move(frames), Term(term)};
        core->on_frame(NodeId(from), frame);
    }
    void run(MonoMs ms) {
        for (const MonoMs end = now_ + ms; now_ < end;) {
            now_ += 10;
            tick();
            end_turn();
            while ((!appended_.empty() && !log_hangs_) || !work_.empty() || !to_voter_.empty()) {
                for (const std::uint64_t seq :
                     log_hangs_ ? std::vector<std::uint64_t>{} : std::exchange(appended_, {})) {
                    lane->on_wal_append_synced(kSet, seq);
                }
                for (const raft::Message& message : std::exchange(to_voter_, {})) {
                    answer_as_voter(message);
                }
                for (replica::Work& work : std::exchange(work_, {})) {
                    state_->take(work);
                }
                EXPECT_FALSE(state_->finish());
                end_turn();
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
        core->on_frame(voter_, frame);
    }
    // A gateway loop of this node opens its stream.
    void attach() {
        ask(wire::OpenStream{kSet, 0, 1});
        run(10);
        ASSERT_NE(stream_, 0U);
    }
    void ask(wire::Frame frame) { lane->on_frame(options_.self, frame); }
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
        const std::uint64_t at_boot = lane->view().agreed_wall_clock.date_at_boot_ms;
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
            const std::size_t before = applied_.size();
            for (const raft::Entry& entry : entries->entries) {
                quiet_steps_ += is_quiet_step(entry.payload.view()) ? 1 : 0;
                note_commands(entry.payload.view());
            }
            longest_work_ = std::max(longest_work_, applied_.size() - before);
        }
        work_.push_back(std::move(work));
    }
    void send(NodeId to, const wire::Frame& frame) override {
        const auto* raft = std::get_if<wire::RaftFrame>(&frame);
        if (raft != nullptr && to == voter_) {
            to_voter_.push_back(raft->message);
            ++heard_by_voter_;
        }
        acks_sent_ += std::holds_alternative<wire::PeerItemsAck>(frame) ? 1 : 0;
        if (const auto* items = std::get_if<wire::PeerItems>(&frame)) {
            items_sent_.push_back(items->items.size());
            to_other_.push_back(*items);
        }
    }
    void tell_loop(wire::LoopId, ToLoop message) override { told_ = std::move(message); }
    [[nodiscard]] bool link_has_room(NodeId) const override {
        constexpr std::size_t kCrowdedBytes = 16U << 20;
        return std::accumulate(items_sent_.begin(), items_sent_.end(), std::size_t{0}) <=
               kCrowdedBytes;
    }
    [[nodiscard]] bool links_crowded() const override { return crowded_; }
    // SetSink.
    void on_applied(replica::Applied& applied) override { lane->on_applied(applied); }
    void on_opened(GroupId, const replica::Route& to,
                   const replica::OpenedStream& opened) override {
        stream_ = opened.stream;
        opened_[to.address.loop] = opened.stream;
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
    test::MemoryLog log_;
    sim::MemoryKv kv_;
    std::optional<replica::SetState> state_;
    std::vector<std::uint64_t> appended_;
    std::vector<replica::Work> work_;
    int unlogged_taken_ = 0;
    int quiet_steps_ = 0;
    int acks_sent_ = 0;
    std::vector<CommandKind> applied_;
    std::size_t longest_work_ = 0;  // the most commands that apply was given at once
    StreamId stream_ = 0;
    std::uint64_t seq_ = 0;
    std::function<void()> answer_;         // what the gateway does when it hears something
    std::vector<std::size_t> items_sent_;  // bytes
    std::vector<wire::PeerItems> to_other_;
    ToLoop told_;  // last
    bool crowded_ = false;
};

}  // namespace causeway::node
