// The tables of one lane's sets with their apply thread, the snapshots that are read from them or
// replace them, and how far they are flushed. Called on the lane's loop, which never waits for the
// store. Work that grows with a set's size runs on the lane's loader thread: reading, taking and
// installing snapshots, and destroying a state. The other sets are applied meanwhile.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "cluster/node/current_sets.h"
#include "cluster/node/data_directory.h"
#include "cluster/node/replica_measurements.h"
#include "cluster/sets/lane.h"
#include "core/replica/apply_thread.h"

namespace causeway::node {

class SetTables final : public SnapshotStore {
public:
    // A PostToLane runs a task on the lane's loop, and may be called from any thread.
    using PostToLane = std::function<void(LaneMail::LaneTask)>;
    SetTables(DataDirectory& data, const CurrentSets& sets, ReplicaMeasurements& measurements,
              PostToLane to_lane)
        : data_directory_(data),
          current_sets_(sets),
          replica_measurements_(measurements),
          post_to_lane_(std::move(to_lane)) {}

    // The thread's set states use the tables, so the thread ends before the tables do.
    [[nodiscard]] replica::ApplyThread& apply_thread() { return apply_thread_; }
    [[nodiscard]] WorkerThread& loader() { return loader_thread_; }
    // Opens the set's table, and returns its state machine. Fails if the table is damaged.
    Result<std::unique_ptr<state::Machine>> load_table(GroupId set);
    // Returns the applied index of a table that was just loaded.
    [[nodiscard]] Index stored_applied_index(GroupId set) const {
        return table_by_set_.at(set).kv->applied();
    }
    // Keeps the set's log reader alive for as long as its table, and returns it.
    const replica::WalReader& keep_log_reader(GroupId set,
                                              std::unique_ptr<replica::WalReader> reader);
    // Destroys the set's state and table, after the work that is queued for them.
    void close(GroupId set);
    // Effect: `then` runs on the lane's loop once the set is closed; at once if it was not open.
    void run_when_set_closed(GroupId set, io::Task then);
    // Frees the disk space of the rows that were erased after splits. Call it now and then.
    void reclaim_split_space(const Lane& lane);
    // Makes a snapshot installation that waits for disk space give up. Any thread may call this.
    void stop_waiting_for_disk_space() { stopping_ = true; }

    // These implement SnapshotStore and the snapshot methods of Ports.
    void open_snapshot(GroupId group) override;
    void open_parent_snapshot(GroupId child, GroupId parent);
    void close_snapshot(GroupId group) override;
    void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                       const replica::SnapshotRead& read) override;
    void take_snapshot(GroupId group, bool begin) override;
    void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                      const SharedBytes& bytes) override;
    void install_snapshot(GroupId group, const raft::SnapshotMeta& meta);

    // Waits for a flush of all that the sets have applied, and holds `token` until then.
    void await_flush(Lane& lane, const std::shared_ptr<void>& token);
    // Polls the store, and calls `flushed` for each set whose flush has ended.
    void poll_flush(const std::function<void(Lane&, GroupId)>& flushed);
    [[nodiscard]] Index flushed_index(GroupId set) const {
        return table_by_set_.at(set).flushed_index;
    }

private:
    struct OpenTable {
        std::unique_ptr<state::Kv> kv;
        std::unique_ptr<replica::WalReader> log_reader;
        Index flushed_index;
        std::uint32_t set_count_at_last_space_reclaim = 1;
        // Only the loader thread uses the following members.
        std::unique_ptr<state::SnapshotReader> snapshot;
        std::unique_ptr<state::SnapshotInstaller> installer;
    };
    struct AwaitedFlush {
        Index applied_index;
        std::shared_ptr<void> flush_in_progress;
    };

    Result<std::unique_ptr<state::Machine>> load_table(GroupId set, OpenTable& held);
    void reclaim_on_apply_thread(GroupId set, replica::SetState& state);
    // Effect: `task` runs on the loader with the set's OpenTable, in order with the set's work.
    template <typename Task>
    void run_on_loader(GroupId set, Task task);
    // The next two functions run on the loader thread.
    bool add_snapshot_chunk(GroupId set, OpenTable& held, std::string_view chunk);
    void install_on_loader(OpenTable& held, std::unique_ptr<replica::SetState> state, GroupId set,
                           const raft::SnapshotMeta& meta);
    // Calls `notify` on the lane with the set's SnapshotTransfers, if the set is still held.
    template <typename Notify>
    void post_to_snapshots(GroupId set, Notify notify);

    DataDirectory& data_directory_;
    const CurrentSets& current_sets_;
    ReplicaMeasurements& replica_measurements_;
    PostToLane post_to_lane_;
    std::map<GroupId, OpenTable> table_by_set_;
    std::map<GroupId, AwaitedFlush> awaited_flushes_;
    std::map<GroupId, io::Task> task_by_closing_set_;
    std::atomic<bool> stopping_{false};
    replica::ApplyThread apply_thread_;
    WorkerThread loader_thread_{"loader"};
};

}  // namespace causeway::node
