// The threads of one lane: its loop, on which the Lane runs, and its apply thread. It implements
// the lane's ports. A node's only lane has no loop of its own and runs on the core loop, which
// saves each frame of a link a hop between threads. Any lane but the first gets its threads with
// its first replica, and until then the core loop reads its mail.
//
// Call on the lane's loop, unless a function says otherwise.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "cluster/members/replica_eraser.h"
#include "cluster/node/lane_meter.h"
#include "cluster/node/set_outputs.h"
#include "cluster/node/set_tables.h"
#include "cluster/sets/loss_log.h"
#include "core/io/timer.h"

namespace causeway::node {

// What the lanes of a node have in common. All members must outlive the lanes.
struct LaneDependencies {
    DataDirectory& data;
    Clock& clock;
    io::Loop& core_loop;
    GatewayLoops& loops;
    OutgoingFrames& outgoing;
    LaneMail& mail;
    const CurrentSets& sets;
    ReplicaMeasurements& measurements;
    std::function<void(wire::Frame)> send_to_local_set;  // Any thread may call it.
};

// Large because half of its methods are the lane's ports, most of which only pass a call on.
class LaneHost final : public Ports, public ReplicaEraserPorts {
public:
    // The callbacks that notify the sinks of a set. They must not block.
    struct SinkWatcher {
        absl::AnyInvocable<void(std::vector<std::string>)> on_sinks_ready;
        absl::AnyInvocable<void(bool)> on_serving_changed;
    };

    LaneHost(const LaneDependencies& share, const CoreOptions& options, std::size_t index,
             Router& router);

    // --- the thread that opens and stops the node ----------------------------------------------
    OpenResult recover_sets();
    void start();
    // Call after the core loop has ended.
    void stop_loop();
    // Effect: the apply thread finishes its work and ends. The loader and batch reader end too.
    void stop_apply();

    // --- any thread ----------------------------------------------------------------------------
    void post(LaneMail::LaneTask task) { enqueue(std::move(task)); }
    // Queues a frame. QoS 0 from other sets has no backpressure, so it is dropped if much waits.
    void post(NodeId from, wire::Frame frame);
    [[nodiscard]] replica::ApplyThread& apply_thread() { return apply_thread_; }
    [[nodiscard]] bool has_threads() const { return has_threads_; }
    // Returns how many commands and QoS 0 publishes the lane had received at its last tick.
    [[nodiscard]] std::uint64_t commands_received() const { return commands_received_; }
    [[nodiscard]] std::uint64_t dropped_qos0_count() const { return dropped_qos0_count_; }

    // Returns the lane if it runs on the core loop, and else null. Core loop.
    [[nodiscard]] Lane* lane_if_on_core_loop();
    // Call every 10 ms, unless the lane has a loop of its own, which does that.
    void on_tick();
    void on_frame(NodeId from, wire::Frame& frame) { load_meter_.on_frame(from, frame); }
    [[nodiscard]] SetTables& tables() { return tables_; }
    [[nodiscard]] ReplicaEraser& replica_eraser() { return replica_eraser_; }
    [[nodiscard]] SinkWatcher& sink_watcher(GroupId set) { return sink_watchers_[set]; }
    // Opens an empty replica of the set, if the ReplicaEraser has a start state for it.
    void open_empty_replica(GroupId set, bool to_vote);

    // These implement Ports.
    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override;
    void send(NodeId to, const wire::Frame& frame) override;
    [[nodiscard]] bool link_has_room(NodeId to) const override;
    void tell_loop(wire::LoopId loop, ToLoop message) override;
    void tell_loops(const ToLoop& message) override { dependencies_.loops.send_to_all(message); }
    void queues_ready(std::vector<std::string> queues) override;
    SnapshotStore& snapshots() override { return tables_; }
    void apply(GroupId group, replica::Work work) override;
    void list_streams(GroupId group) override;
    void install_snapshot(GroupId group, const raft::SnapshotMeta& meta) override;
    void open_parent_snapshot(GroupId child, GroupId parent) override {
        tables_.open_parent_snapshot(child, parent);
    }
    [[nodiscard]] bool links_crowded() const override {
        return dependencies_.outgoing.is_congested();
    }
    [[nodiscard]] std::size_t loops_backlog(GroupId set) const override;
    void sinks_ready(GroupId set, std::vector<std::string> sinks) override;
    void role_changed(GroupId set, bool serving) override;

    // These implement ReplicaEraserPorts.
    void append_durably(wal::Batch batch, std::function<void()> done) override;
    void close_set(GroupId set) override { tables_.close(set); }
    void erase_set_table(GroupId set, std::function<void(bool)> done) override;

private:
    struct ArrivedFrame {
        NodeId from;
        wire::Frame frame;
    };
    struct LogAppendSynced {
        GroupId group;
        std::uint64_t seq = 0;
    };
    using MailboxItem = std::variant<LogAppendSynced, ArrivedFrame, LaneMail::LaneTask>;

    [[nodiscard]] StreamBatchReader::Callbacks batch_reader_callbacks();
    void enqueue(MailboxItem item);
    void process_mailbox_items(std::vector<MailboxItem>& items);
    void on_applied(std::vector<replica::Applied>& all);
    // Reports the start and end of covers to the program's log, and late messages to the alarms.
    void report_covers_and_late_messages(const replica::Applied& applied);
    [[nodiscard]] replica::ReplicaOptions replica_options(GroupId set) const;
    void add_set(GroupId set, const raft::Start& start, std::unique_ptr<replica::WalReader> reader,
                 std::unique_ptr<state::Machine> machine);

    LaneDependencies dependencies_;
    std::unique_ptr<io::Loop> own_loop_;
    io::Loop& loop_;
    io::Mailbox<MailboxItem> mailbox_;
    io::Mailbox<replica::Applied> applied_results_;
    StreamBatchReader batch_reader_;
    SetOutputRouter set_outputs_;
    SetTables tables_;
    replica::ApplyThread& apply_thread_ = tables_.apply_thread();
    Lane lane_;
    LaneLoadMeter load_meter_{lane_, apply_thread_, dependencies_.measurements};
    ReplicaEraser replica_eraser_;
    std::map<GroupId, SinkWatcher> sink_watchers_;
    LostMessageLog lost_message_log_;
    io::Timer tick_timer_;
    io::Timer proposal_wake_timer_{loop_, [] {}};
    io::TurnHook end_of_turn_hook_;
    std::atomic<std::uint64_t> commands_received_{0};
    std::atomic<std::size_t> queued_qos0_bytes_{0};  // They come from other sets.
    std::atomic<std::uint64_t> dropped_qos0_count_{0};
    std::atomic<bool> has_threads_{false};
    std::thread thread_;
};

}  // namespace causeway::node
