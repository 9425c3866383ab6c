// A simulated node: the core, the control group, the write-ahead log, the applied sides and a
// gateway as cluster/node has them on threads, here as events of the world. What a crash leaves is
// the disk and the flushed tables; everything else is a Process and dies.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/members/admission.h"
#include "cluster/members/replica_eraser.h"
#include "cluster/members/transfer_pace.h"
#include "cluster/sets/core.h"
#include "cluster/sets/disk_watch.h"
#include "cluster/sets/recovery.h"
#include "core/replica/wal_reader.h"
#include "core/wal/log.h"
#include "test/sim/cluster/campus_end.h"
#include "test/sim/cluster/checker.h"
#include "test/sim/cluster/control_check.h"
#include "test/sim/cluster/gateway.h"
#include "test/sim/cluster/network.h"
#include "test/sim/cluster/sleepers.h"
#include "test/sim/cluster/slow_ways.h"
#include "test/sim/cluster/small_disks.h"
#include "test/sim/cluster/split_check.h"
#include "test/sim/cluster/world.h"
#include "test/sim/disk/sim_disk.h"
#include "test/sim/kv/memory_kv.h"

namespace causeway::sim {

// What every node of a run shares; drawn from the seed.
struct NodeSettings {
    std::size_t founders = 3;
    std::uint32_t sets = 1;    // at the founding
    std::uint32_t splits = 0;  // that the operator wants
    bool covers = false;       // two nodes join at once, and most devices have a standby
    bool spreads = false;      // the operator spreads prefixes
    bool sleepers = false;     // NodeTotals::sleepers is counted
    MonoMs split_patience_ms = node::ControlOptions{}.split_patience_ms;
    TimeUs fault_pause_max = 2'500 * kMs;
    Bounds bounds;
    TimeUs sync_min = 100;
    TimeUs sync_max = 3 * kMs;
    TimeUs apply_max = 1 * kMs;
    TimeUs apply_stall_max = 400 * kMs;
    std::uint32_t apply_turns_per_stall = 200;
    TimeUs flush_every = 2 * kSecond;
    session::Limits limits;
    std::uint64_t queue_messages_max = StateLimits{}.queue.messages_max;
    NarrowLimits narrow;
    std::size_t run_growth_max = 3;  // The outputs of rules make a run so many times as large.
    std::uint64_t streams_bytes_max = StateLimits{}.streams_bytes_max;
    std::uint64_t cover_bytes_max = StateLimits{}.cover_bytes_max;
    std::uint64_t unfolded_filters_max = 0;
    std::shared_ptr<SmallDisks> small_disks;  // null: tables take no room
    // Only in a run with streams, where each lane has rules of its own.
    std::function<std::unique_ptr<Router>()> stream_rules;
    MonoMs round_ms = 500;  // as in ControlOptions, and the next two
    MonoMs balance_ms = 0;
    MonoMs finish_upgrade_ms = 0;
    // Of the founders' first program.
    std::uint32_t first_level = kLevel;
};

// Where a snapshot has got to on a node: the places at which a crash leaves something different.
enum class SnapshotStep : std::uint8_t {
    kOpened,     // the leader has a reader
    kRead,       // it has read a chunk
    kBegun,      // the follower takes one
    kAdded,      // it has added a chunk
    kInstalled,  // its table is replaced, its log knows nothing of it
    kLogged,     // its log is told
    kErasing,    // not of a snapshot: a step in freeing a replica that was moved away
};

struct NodeTotals {
    std::uint64_t starts = 0;
    std::uint64_t crashes_in_commit = 0;
    std::uint64_t frames = 0;
    std::uint64_t compactions = 0;
    std::uint64_t syncs = 0;
    std::uint64_t gateways_down = 0;  // streams declared dead by a leader
    std::uint64_t streams_lost = 0;
    std::uint64_t sent_twice = 0;
    std::uint64_t snapshots_recorded_late = 0;  // at a start: a crash came before the log was told
    std::uint64_t stalls = 0;                   // commits that waited for space
    std::uint64_t damaged_stops = 0;            // starts refused: a record is damaged
    std::uint64_t strangers_refused = 0;
    std::uint64_t paced_for_snapshots = 0;
    SlowWays slow_ways;
    SleeperTotals sleepers;
};

// What the nodes of a run live in.
struct Surroundings {
    World& world;
    Network& network;
    ClusterChecker& checker;
    ControlCheck& control_check;
    SplitCheck& split_check;
    Router& router;
    const NodeSettings& settings;
    CampusEnd* campus = nullptr;  // null: the run has one cluster

    // Those that own slots, as the control group has it; ascending.
    [[nodiscard]] std::vector<GroupId> sets() const;
    // The control group, those, and a mirror.
    [[nodiscard]] std::vector<GroupId> groups() const;
};

class SimNode final : public node::Ports,
                      public node::SnapshotStore,
                      public node::LaneMail,
                      public node::ControlPorts,
                      public node::ReplicaEraserPorts,
                      public replica::SetSink,
                      public Clock,
                      public NetworkEnd,
                      public GatewayHost {
public:
    // `id` 0: it has yet to join.
    SimNode(const Surroundings& around, NodeId id, std::string name, control::Roles roles);
    ~SimNode() override;

    // Effect: the process begins, unless it runs or is given up. Fails the world when its own data
    // does not let it.
    void start();
    // Effect: the process ends. `power`: what was written and not synced is lost in part.
    void crash(bool power);
    // Effect: as crash(); then a bit of the log flips, where the log must notice. False: it was not
    // running, or no such bit was found; then nothing happened to the disk. The node does not start
    // again before repair().
    bool crash_damaged();
    void repair();
    [[nodiscard]] bool damaged() const { return damage_.has_value(); }
    // Precondition: it is stopped. Effect: a bit of the last fsynced batch flips, so that the log
    // takes that batch for a torn write. False: the batch holds more than entries, or `may_lose`
    // refuses one of the ends that would be lost; then nothing happened.
    bool lose_last_batch(absl::FunctionRef<bool(GroupId, replica::LogEnd)> may_lose);
    // Effect: the process ends. Until mount() the node has an empty data directory.
    void unmount();
    void mount();
    [[nodiscard]] bool unmounted() const { return unmounted_.has_value(); }
    // Effect: another one fills the disk, or makes room again.
    void fill_disk(bool full);
    // Effect: the process takes the limit of streams that the settings now have.
    void reload_stream_limit() {
        for (std::size_t i = 0; process_ && i < process_->lanes.size(); ++i) {
            process_->lanes[i].lane->view().configured_limits.streams_bytes_max = settings_.streams_bytes_max;
        }
    }
    // SIGSTOP and SIGCONT.
    void freeze();
    void thaw();
    // Effect: in between, the gateway reads its sockets, but its mail from the sets waits. If it is
    // `mute`, so does that to them.
    void doze_gateway(bool mute);
    void wake_gateway();
    // Precondition: it leads the set. Effect: logs them as delivered, unless it is still busy.
    void end_deliveries(GroupId set, std::string_view sink,
                        const std::vector<state::OutboxItem>& items);
    // The same for any commands.
    void propose(GroupId set, const std::vector<std::string>& commands);
    // Effect: the wall clock is off by so much from now on.
    void set_wall(std::int64_t offset_ms) { wall_offset_ms_ = offset_ms; }
    [[nodiscard]] std::int64_t wall_offset_ms() const { return wall_offset_ms_; }
    // Effect: adds what the process has counted to the totals, at its end.
    void count_process();
    void slow_disk(TimeUs extra) { disk_extra_ = extra; }
    void set_rate(std::uint64_t per_mille) { rate_ = per_mille; }
    void transfer(GroupId set, NodeId to);
    // The highest level that its program knows.
    void set_program_level(std::uint32_t level) { program_level_ = level; }
    [[nodiscard]] std::uint32_t program_level() const { return program_level_; }
    // Effect: the process ends, and never begins again.
    void give_up();
    [[nodiscard]] bool given_up() const { return given_up_; }
    // Effect: a founder that was given up starts once more, with an empty data directory.
    void start_emptied();

    // The two ends of a join. `replied` may never be called.
    [[nodiscard]] control::AddNode application() const;
    using Replied = absl::AnyInvocable<void(const wire::Reply&)>;
    void on_join(const SimNode& applicant, Replied replied);
    void admit(const node::JoinAdmission& admission);
    // Effect: on the core loop, soon, unless the process ends before.
    void with_control(absl::AnyInvocable<void(node::Control&)> action);
    // Its data directory says that there is a cluster.
    [[nodiscard]] bool remembers_cluster() const { return remembers_cluster_; }
    // Effect: as with_control(). `answered` may never be called.
    void ask_campus(campus::Request request, campus::AnswerCallback answered);
    // Only while it is alive.
    [[nodiscard]] const control::Model& model() const { return process_->control->model(); }
    [[nodiscard]] std::uint64_t rules_active() const { return process_->rules_active; }
    // Of a set or the control group; null: it runs none.
    [[nodiscard]] replica::Replica* replica_of(GroupId group);

    [[nodiscard]] bool alive() const override { return process_ != nullptr; }
    [[nodiscard]] bool frozen() const override { return life_.frozen; }
    [[nodiscard]] NodeId id() const { return id_; }
    // The replicas that its lanes hold. Only while it is alive.
    [[nodiscard]] std::vector<node::SetReplica*> sets() const;
    [[nodiscard]] SimGateway* gateway();
    [[nodiscard]] const MemoryKv& kv(GroupId set) const { return kvs_.at(set); }
    [[nodiscard]] state::Machine& machine(GroupId set);
    // Called at each step of a snapshot, inside the node: it must not end the process.
    void on_snapshot_step(std::function<void(SimNode&, SnapshotStep)> hook) {
        snapshot_step_ = std::move(hook);
    }
    NodeTotals totals;

    // Clock.
    [[nodiscard]] MonoMs mono_ms() const override { return world_.now() * rate_ / 1000 / kMs + 1; }
    [[nodiscard]] std::uint64_t wall_ms() const override;

    // LaneMail. With one lane, Core calls it directly.
    void to_lane(std::size_t lane, LaneTask task) override;
    void frame_to_lane(std::size_t lane, NodeId from, wire::Frame& frame) override;
    void to_core(CoreTask task) override;

    // Ports, of all lanes and of Core.
    node::SnapshotStore& snapshots() override { return *this; }
    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override;
    void apply(GroupId group, replica::Work work) override;
    void list_streams(GroupId group) override;
    void open_snapshot(GroupId group) override;
    void open_parent_snapshot(GroupId child, GroupId parent) override;
    void close_snapshot(GroupId group) override;
    void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                       const replica::SnapshotRead& read) override;
    void take_snapshot(GroupId group, bool begin) override;
    void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                      const SharedBytes& bytes) override;
    void install_snapshot(GroupId group, const raft::SnapshotMeta& meta) override;
    void send(NodeId to, const wire::Frame& frame) override;
    void tell_loop(wire::LoopId loop, node::ToLoop message) override;
    void tell_loops(const node::ToLoop& message) override;
    void queues_ready(std::vector<std::string> queues) override;
    void sinks_ready(GroupId, std::vector<std::string>) override {}
    void role_changed(GroupId set, bool serving) override;

    // ControlPorts.
    void save_control(node::ControlImage image) override;
    void control_changed(const node::SharedModel& model) override;
    void open_group(GroupId group, bool to_vote) override;
    void measure(node::NodeReport& report) override;
    void note(const std::string& line) override;
    void reply(std::uint64_t connection, const wire::Reply& reply) override;

    // ReplicaEraserPorts.
    void append_durably(wal::Batch batch, std::function<void()> done) override;
    void close_set(GroupId set) override;
    void erase_set_table(GroupId set, std::function<void(bool)> done) override;

    // SetSink.
    void on_applied(replica::Applied& applied) override;
    void on_opened(GroupId group, const replica::Route& to,
                   const replica::OpenedStream& opened) override;
    void on_welcome(GroupId group, const replica::Route& to, std::uint64_t applied_seq) override;
    void on_refused(GroupId group, const replica::Route& to, replica::AttachRefusal why) override;
    void on_news(GroupId group, const replica::Route& to, Index upto,
                 std::shared_ptr<const StreamOutputs> outputs) override;
    void on_records(GroupId group, const replica::Route& to, std::uint64_t question,
                    RecordsFound found) override;

    // NetworkEnd.
    [[nodiscard]] bool knows(NodeId peer) const override;
    [[nodiscard]] bool dials(NodeId peer) const override;
    [[nodiscard]] node::PeerHandshake greeting() const override;
    void later(TimeUs delay, Action&& action) override;
    void on_connected(const node::PeerHandshake& peer) override;
    void on_disconnected(NodeId peer) override;
    void on_peer_up(const node::PeerHandshake& peer) override;
    void on_peer_down(NodeId peer) override;
    void on_unknown(const node::PeerHandshake& peer) override;
    void on_bytes(NodeId from, const Link& over, const std::string& bytes) override;

    // GatewayHost.
    void from_loop(node::FrameFromLoop message) override;
    void soon(TimeUs delay, Action action) override { later(delay, std::move(action)); }
    [[nodiscard]] MonoMs now_ms() const override { return mono_ms(); }

private:
    struct Append {
        GroupId group;
        std::uint64_t seq = 0;
        wal::Batch batch;
        std::function<void()> done = {};
    };
    struct Task {
        GroupId group;
        std::variant<replica::Work, Action> work;
    };
    // A snapshot read from this replica, and one taken for it.
    struct Held {
        std::unique_ptr<state::SnapshotReader> snapshot;
        std::unique_ptr<state::SnapshotInstaller> installer;
        std::uint64_t logged_before = 0;  // the bytes that the node had logged before `snapshot`
    };
    // The last entry that a leader has named as committed, and after how many ticks.
    struct Told {
        replica::LogEnd end;
        std::uint64_t tick = 0;
    };
    // A lane with its apply thread.
    struct SimLane {
        std::unique_ptr<Router> rules;  // null: those of the surroundings
        std::unique_ptr<node::Lane> lane;
        std::unique_ptr<node::ReplicaEraser> eraser;
        Lane inbox;
        bool ticked_with_old_rules = false;  // it is at a tick that a replica stands
        bool ticked_in_turn = false;  // a busy lane takes several ticks before it sends anything
        std::deque<Task> to_apply;
        bool applying = false;
        Lane applied;
        std::deque<Action> told;  // by the apply thread, not heard yet
        std::uint64_t heard = 0;
    };
    class CampusPart;  // node_campus.cc
    struct Process {
        std::unique_ptr<wal::Log> log;
        std::map<GroupId, std::unique_ptr<replica::WalReader>> readers;
        std::map<GroupId, std::unique_ptr<CountedReader>> counted;  // those of the sets
        std::map<GroupId, std::unique_ptr<replica::SetState>> states;
        std::map<GroupId, Held> held;
        std::deque<SimLane> lanes;
        std::unique_ptr<node::Core> core;
        std::unique_ptr<node::Control> control;
        std::unique_ptr<node::PeerGate> gate;
        std::map<NodeId, node::PeerHandshake> greetings;  // the last of each peer
        std::map<std::uint64_t, Replied> callers;    // who waits for a reply
        std::uint64_t calls = 0;
        std::uint64_t rules_told = 0;    // the version that the router is to load
        std::uint64_t rules_active = 0;  // and the one that it has loaded
        Lane rules;
        std::uint64_t ticks = 0;
        std::map<GroupId, Told> told_of;
        std::map<GroupId, Term> led;  // as the checker was told
        std::map<GroupId, Term> served;
        std::unique_ptr<SimGateway> gateway;
        std::optional<std::vector<Action>> dozed;  // its mail, while it dozes
        bool mute = false;
        std::deque<Append> to_append;
        std::vector<Append> committing;
        std::size_t staged = 0;  // the first so many of them are in the log's hands
        bool stalled = false;    // for lack of space
        std::optional<node::DiskWatch> disk_watch;
        node::SnapshotTransferThrottle pace;
        bool chunk_refused = false;  // for lack of room, since the last look
        bool turn_pending = false;
        Lane appended;
        Lane for_core;
        Lane to_loops;
        Lane outgoing;
        std::shared_ptr<CampusPart> campus;
    };

    struct Damage {
        std::string file;
        std::uint64_t offset = 0;
        unsigned bit = 0;
    };
    struct Volume {
        std::unique_ptr<SimDisk> disk;
        std::unique_ptr<SimDisk> files;
        std::map<GroupId, MemoryKv> kvs;
        std::uint64_t uuid = 0;
        std::uint64_t boot = 0;
        std::uint32_t level_marked = 0;
        bool remembers_cluster = false;
    };
    enum class Commit : std::uint8_t { kDone, kNoSpace, kFailed };

    // If it runs, then on an empty data directory and under the number of a member.
    [[nodiscard]] bool is_stranger() const { return given_up_ || unmounted_; }
    // Effect: an empty one takes its place.
    Volume take_volume();
    // The last entry that the stored state of the group holds.
    [[nodiscard]] Index stored_end(GroupId group) const;
    [[nodiscard]] bool is_in_blind_vote(const wire::RaftFrame& frame);
    [[nodiscard]] bool is_member(const node::PeerHandshake& peer) const;
    void hear_of_commit(const wire::RaftFrame& frame);
    void check_own_vote(const wire::RaftFrame& frame);
    void watch_sending(const wire::RaftFrame& frame);
    void watch_receiving(const wire::RaftFrame& frame);
    void take_raft(NodeId from, wire::Frame& frame);
    void begin_process();
    bool open_log();
    [[nodiscard]] wal::LogOptions log_options() const;
    [[nodiscard]] bool is_founder() const { return id_.value() <= settings_.founders; }
    replica::ReplicaOptions replica_options(GroupId group);
    Result<> append_at_start(const wal::Batch& batch);
    bool open_groups();
    bool open_set(GroupId set, node::ReplicaRecovery& recovery);
    bool add_set(GroupId set, const raft::Start& start);
    bool open_control(node::ReplicaRecovery& recovery);
    void read_level_mark();
    void open_campus();
    void tick_campus();
    void tell_of_campus();
    void on_campus_call(const wire::Call& call, Replied replied);
    void update_level_mark();
    void load_rules(std::uint64_t version);
    void check_standing(const wire::RaftFrame& frame);
    void on_frame(NodeId from, const Link& over, wire::Frame& frame);
    void on_call(const node::PeerHandshake& from, const wire::Call& call, Replied replied);
    void compact(replica::Replica& replica, Index limit, std::uint64_t kept);
    void watch_departures();
    // node_room.cc
    [[nodiscard]] bool takes_room(GroupId set) const;
    void note_size(GroupId set);
    [[nodiscard]] std::uint64_t free_room() const;
    bool has_room_for(GroupId set, std::uint64_t bytes);
    bool needs_an_operator(const node::SetReplica& held);
    void watch_room();

    void end_turn();
    void turn();
    void tick();
    void maintain();
    // Effect: `then` happens after an fsync. A slow one ends soon after the disk has recovered.
    void after_sync(Action then, TimeUs waited = 0);
    void begin_commit();
    void finish_commit();
    Commit commit_staged();
    void watch_disk();
    void set_capacity();
    bool refuses(const Damage& damage) const;
    void crash_in_commit();
    // That of the control group is the first, whose apply thread writes the small files.
    [[nodiscard]] SimLane& lane_of(GroupId group) const;
    // Effect: it happens on the lane's loop, behind what was posted there before.
    void post(SimLane& lane, Action action);
    void take_on_lane(SimLane& lane, NodeId from, wire::Frame& frame);
    [[nodiscard]] TimeUs held_until(const wire::Frame& frame) const;
    void send_now(NodeId to, const wire::Frame& frame);
    void pass_on(node::FrameFromLoop message);
    void read_table(GroupId of, GroupId reader);
    void send_out(NodeId to, const wire::Frame& frame);
    void run_apply(SimLane& lane);
    // On the apply thread, in order with what it has to apply; and from there to the lane.
    void ask(GroupId group, Action action);
    void tell_lane(GroupId group, Action action);
    void tell_exchange(GroupId group, absl::AnyInvocable<void(node::SnapshotTransfers&)> tell);
    // Effect: the lane hears what its apply thread has told it so far.
    void hear_applied(SimLane& lane, std::uint64_t upto = ~std::uint64_t{0});
    void install(GroupId group, const raft::SnapshotMeta& meta);
    void step(SnapshotStep step);
    void note_table(GroupId group);
    template <typename Message>
    void answer(const replica::Route& to, const Message& message);
    void observe(const replica::Replica& replica);

    World& world_;
    Network& network_;
    ClusterChecker& checker_;
    ControlCheck& control_check_;
    SplitCheck& split_check_;
    Router& router_;
    const NodeSettings& settings_;
    CampusEnd* campus_;
    NodeId id_;
    std::string name_;
    control::Roles roles_;

    // What a crash leaves.
    std::unique_ptr<SimDisk> disk_;
    std::unique_ptr<SimDisk> files_;  // the data directory's own small ones
    std::map<GroupId, MemoryKv> kvs_;
    std::uint64_t uuid_;
    std::uint32_t program_level_ = kLevel;
    std::uint32_t level_marked_ = 0;
    bool remembers_cluster_ = false;
    bool given_up_ = false;
    std::uint64_t boot_ = 0;

    std::unique_ptr<Process> process_;
    Life life_;
    std::uint64_t rate_ = 1000;
    std::int64_t wall_offset_ms_ = 0;
    TimeUs disk_extra_ = 0;
    node::NodeReport::LogWrites log_writes_;
    bool disk_full_ = false;
    std::optional<Damage> damage_;
    std::optional<Volume> unmounted_;
    std::function<void(SimNode&, SnapshotStep)> snapshot_step_;
};

}  // namespace causeway::sim
