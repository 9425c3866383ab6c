// Three nodes with real lanes and states, on one clock. Each holds the parent. Whatever they ask of
// their disks and links is done in order before the next tick, and frames pass through the codec.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>

#include "cluster/wire/codec.h"
#include "core/replica/snapshot_install.h"
#include "core/replica/wal_reader.h"
#include "core/state/table/tables.h"
#include "test/cluster/members/control_world.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::node::mirror_test {

inline constexpr GroupId kParent{1};
inline constexpr GroupId kChild{3};

struct Surroundings : Clock {
    [[nodiscard]] MonoMs mono_ms() const override { return now; }
    [[nodiscard]] std::uint64_t wall_ms() const override { return 1'800'000'000'000 + now; }
    virtual void carry(NodeId from, NodeId to, const wire::Frame& frame) = 0;

    MonoMs now = 1'000;
};

struct Host final : test::OneLane, replica::SetSink {
    struct Held {
        test::MemoryLog log;
        sim::MemoryKv kv;
        std::optional<replica::SetState> state;
        std::optional<sim::MemorySnapshotReader> reader;
        std::optional<sim::MemorySnapshotInstaller> installer;
    };

    Host(Surroundings& around, NodeId self) : world(around), id(self) {
        CoreOptions options;
        options.self = id;
        options.uuid = id.value();
        options.founding_sets = {kParent};
        options.founding_slots = SlotMap::even(kParent, 1);
        make_core(options, world);
        raft::Configuration all;
        all.voters = {NodeId(1), NodeId(2), NodeId(3)};
        held[kParent].log.append(replica::bootstrap_batch(kParent, all));
        open(kParent);
        open(kChild);
    }
    std::unique_ptr<state::Machine> load(GroupId group) {
        auto machine = std::make_unique<state::Machine>(held[group].kv);
        EXPECT_TRUE(machine->load());
        return machine;
    }
    // Without a ring, as on a hub that runs alone.
    void open(GroupId group) {
        auto machine = load(group);
        Held& one = held[group];
        replica::ReplicaOptions options;
        options.group = group;
        options.raft.id = id;
        options.raft.seed = id.value();
        options.snapshots.piece_bytes_max = 4'096;
        lane->add_set(options, one.log.start(one.kv.applied()), one.log, *machine);
        one.state.emplace(group, std::move(machine), *this, replica::RingLimits{.bytes_max = 0});
    }
    SetReplica& set(GroupId group) { return *lane->find_set(group); }
    sim::MemoryKv::Table table(GroupId group) {
        held[group].state->store();
        return held[group].kv.committed();
    }

    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override {
        held[group].log.append(batch);
        due.emplace_back([this, group, seq] { lane->on_wal_append_synced(group, seq); });
    }
    void send(NodeId to, const wire::Frame& frame) override { world.carry(id, to, frame); }
    void apply(GroupId group, replica::Work work) override {
        due.emplace_back([&one = held[group], given = std::move(work)]() mutable {
            one.state->take(given);
            one.state->finish();
        });
    }
    void open_snapshot(GroupId group) override {
        held[group].state->store();
        open_parent_snapshot(group, group);
    }
    void open_parent_snapshot(GroupId child, GroupId parent) override {
        const Index at = held[child].reader.emplace(held[parent].kv).applied();
        due.emplace_back(
            [this, child, at] { set(child).snapshots().on_snapshot_reader_opened(at); });
    }
    void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                       const replica::SnapshotRead& read) override {
        due.emplace_back([=, this] {
            set(group).snapshots().on_snapshot_chunks_read(to, transfer,
                                                           read_pieces(*held[group].reader, read));
        });
    }
    void take_snapshot(GroupId group, bool) override {
        held[group].installer.emplace(held[group].kv);
    }
    void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                      const SharedBytes& bytes) override {
        const bool added = !store_refuses && held[group].installer->add(bytes.view());
        due.emplace_back([=, this] {
            set(group).snapshots().on_received_chunk_stored(transfer, number, added);
        });
    }
    void install_snapshot(GroupId group, const raft::SnapshotMeta& meta) override {
        due.emplace_back([this, group, meta] {
            EXPECT_TRUE(held[group].installer->finish(meta.index, replica::encode(meta)));
            held[group].state->replace(load(group));
            set(group).snapshots().on_installed();
            held[group].state->finish();
        });
    }
    void tell_loops(const ToLoop& message) override {
        if (const auto* leader = std::get_if<LeaderOfSet>(&message)) {
            told[leader->set] = leader->node;
        }
    }

    void on_applied(replica::Applied& applied) override { lane->on_applied(applied); }
    void on_opened(GroupId, const replica::Route&, const replica::OpenedStream& one) override {
        opened = one;
    }
    void on_welcome(GroupId, const replica::Route&, std::uint64_t applied) override {
        welcomed = applied;
    }
    void on_refused(GroupId, const replica::Route&, replica::AttachRefusal) override {}
    void on_news(GroupId group, const replica::Route&, Index,
                 std::shared_ptr<const StreamOutputs> outputs) override {
        if (outputs) {
            news[group].push_back(*outputs);
        }
    }
    void on_records(GroupId, const replica::Route&, std::uint64_t, RecordsFound) override {}

    Surroundings& world;
    NodeId id;
    std::map<GroupId, Held> held;
    std::deque<std::function<void()>> due;
    bool store_refuses = false;
    std::map<GroupId, NodeId> told;  // to the loops
    replica::OpenedStream opened;
    std::uint64_t welcomed = 0;
    std::map<GroupId, std::vector<StreamOutputs>> news;
};

// Node 1 leads the parent, and node 2 founds the child.
class Mirror : public ::testing::Test, public Surroundings {
protected:
    Mirror() {
        for (const std::uint64_t id : {1, 2, 3}) {
            hosts_.emplace_back(*this, NodeId(id));
        }
    }
    void SetUp() override {
        for (Host& one : hosts_) {
            for (const Host& peer : hosts_) {
                if (peer.id != one.id) {
                    one.core->on_peer_up(peer.id, peer.id.value(), 1);
                }
            }
        }
        parent().replica().campaign();
        run(100);
        ASSERT_TRUE(parent().serving());
    }
    Host& host(std::uint64_t id) { return hosts_.at(id - 1); }
    SetReplica& parent() { return host(1).set(kParent); }
    SetReplica& child() { return host(2).set(kChild); }

    void carry(NodeId from, NodeId to, const wire::Frame& frame) override {
        if (lost_ && lost_(from, frame)) {
            return;
        }
        std::string bytes;
        wire::append(frame, bytes);
        auto read = wire::decode(static_cast<std::uint8_t>(bytes[wire::kFrameHeadBytes - 1]),
                                 SharedBytes::take(bytes.substr(wire::kFrameHeadBytes)));
        Host& there = host(to.value());
        there.due.emplace_back(
            [&there, from, read]() mutable { there.core->on_frame(from, read.value()); });
    }
    // No time passes.
    void settle() {
        do {
            for (Host& one : hosts_) {
                for (const auto& task : std::exchange(one.due, {})) {
                    task();
                }
                one.end_turn();
            }
        } while (std::ranges::any_of(hosts_, [](const Host& one) { return !one.due.empty(); }));
    }
    void run(MonoMs ms) {
        for (const MonoMs end = now + ms; now < end; settle()) {
            now += 10;
            for (Host& one : hosts_) {
                one.tick();
            }
        }
    }
    // An entry each.
    void put(int records, std::size_t bytes = 1'000) {
        for (int i = 0; i < records; ++i) {
            std::string command;
            encode(CommandHeader{},
                   RecordPut{"k" + std::to_string(++keys_), kAnyRevision, std::string(bytes, 'v')},
                   command);
            parent().propose(command);
            settle();
        }
    }
    void order(Split::Action action) {
        EXPECT_TRUE(parent().order({action, kParent, kChild}));
        run(100);
    }
    void found() {
        host(2).core->found_mirror(kParent, kChild);
        run(500);
    }
    void mirror() {
        order(Split::Action::kPrepare);
        found();
        ASSERT_TRUE(child().replica().serving());
    }
    void add_to_child(std::uint64_t id, bool votes) {
        raft::Configuration next;
        next.voters = {NodeId(2)};
        (votes ? next.voters : next.learners).push_back(NodeId(id));
        ASSERT_TRUE(child().replica().propose_configuration(next));
        run(500);
    }
    void lose_entries() {
        lost_ = [](NodeId, const wire::Frame& frame) {
            return std::holds_alternative<wire::ParentEntries>(frame);
        };
    }
    void ask(std::uint64_t id, wire::Frame frame) {
        host(id).lane->on_frame(NodeId(1), frame);
        settle();
    }
    bool mirrors_exactly(std::uint64_t id) {
        sim::MemoryKv::Table table = host(id).table(kChild);
        return table.erase(state::key_of(state::Table::kMirror)) == 1 &&
               table == host(1).table(kParent);
    }

    std::deque<Host> hosts_;
    std::function<bool(NodeId from, const wire::Frame&)> lost_;
    int keys_ = 0;
};

}  // namespace causeway::node::mirror_test
