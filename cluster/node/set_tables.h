// The tables of one lane's sets with their apply thread, the snapshots that are read from them or
// replace them, and how far they are flushed. Called on the lane's loop, which never waits for the
// store. Work that grows with a set's size runs on the lane's loader thread: reading, taking and
// installing snapshots, and destroying a state. The other sets are applied meanwhile.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "cluster/node/current_sets.h"
#include "cluster/node/data_directory.h"
#include "cluster/node/set_gauges.h"
#include "cluster/sets/lane.h"
#include "core/replica/apply_thread.h"

namespace causeway::node {

class SetTables final : public SnapshotStore {
public:
    // `to_lane`: runs a task on the lane's loop; any thread.
    using ToLane = std::function<void(LaneMail::LaneTask)>;
    SetTables(DataDirectory& data, const CurrentSets& sets, SetGauges& gauges, ToLane to_lane)
        : data_(data), sets_(sets), gauges_(gauges), to_lane_(std::move(to_lane)) {}

    // The thread's set states use the tables, so the thread ends before the tables do.
    [[nodiscard]] replica::ApplyThread& apply_thread() { return apply_; }
    [[nodiscard]] Worker& loader() { return loader_; }
    // Effect: opens the set's table, and returns its state. Error: damage.
    Result<std::unique_ptr<state::Machine>> load(GroupId set);
    // The applied index of a table that was just loaded.
    [[nodiscard]] Index applied(GroupId set) const { return held_.at(set).kv->applied(); }
    // Effect: keeps the reader for as long as the table.
    const replica::WalReader& keep(GroupId set, std::unique_ptr<replica::WalReader> reader);
    // Effect: destroys the set's state and table, after the work that is queued for them.
    void close(GroupId set);
    // Effect: `then` runs on the lane's loop once the set is closed; at once if it was not open.
    void when_closed(GroupId set, io::Task then);
    // Effect: the rows that halves of splits have erased leave the disk. Call it now and then.
    void shrink(const Lane& lane);
    // Effect: an installation that waits for space gives up. Any thread.
    void stop_waiting() { stopping_ = true; }

    // SnapshotStore, and the snapshots of Ports.
    void open_snapshot(GroupId group) override;
    void open_parent_snapshot(GroupId child, GroupId parent);
    void close_snapshot(GroupId group) override;
    void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                       const replica::SnapshotRead& read) override;
    void take_snapshot(GroupId group, bool begin) override;
    void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                      const SharedBytes& bytes) override;
    void install_snapshot(GroupId group, const raft::SnapshotMeta& meta);

    // Effect: waits for a flush of all that the sets have applied, and holds `token` until then.
    void await_flush(Lane& lane, const std::shared_ptr<void>& token);
    // Effect: looks at the store, and calls `flushed` for each set whose flush has ended.
    void look_for_flush(const std::function<void(Lane&, GroupId)>& flushed);
    // The index that the set had applied at its last flush.
    [[nodiscard]] Index flushed(GroupId set) const { return held_.at(set).flushed; }

private:
    struct Held {
        std::unique_ptr<state::Kv> kv;
        std::unique_ptr<replica::WalReader> reader;
        Index flushed;
        std::uint32_t shrunk_in = 1;  // number of sets at the last shrink, even one in progress
        // Loader only.
        std::unique_ptr<state::SnapshotReader> snapshot;
        std::unique_ptr<state::SnapshotInstaller> installer;
    };
    struct Awaited {
        Index applied;
        std::shared_ptr<void> token;
    };

    Result<std::unique_ptr<state::Machine>> load(GroupId set, Held& held);
    void shrink(GroupId set, replica::SetState& state);
    // Effect: `task` runs on the loader with the set's Held, in order with the set's work.
    template <typename Task>
    void on_loader(GroupId set, Task task);
    // Both run on the loader.
    bool add(GroupId set, Held& held, std::string_view chunk);
    void install(Held& held, std::unique_ptr<replica::SetState> state, GroupId set,
                 const raft::SnapshotMeta& meta);
    // Any thread. Effect: `tell` gets the set's SnapshotExchange, if the set is still held.
    template <typename Tell>
    void tell_exchange(GroupId set, Tell tell);

    DataDirectory& data_;
    const CurrentSets& sets_;
    SetGauges& gauges_;
    ToLane to_lane_;
    std::map<GroupId, Held> held_;
    std::map<GroupId, Awaited> awaited_;
    std::map<GroupId, io::Task> closing_;  // each with its when_closed() task
    std::atomic<bool> stopping_{false};
    replica::ApplyThread apply_;
    Worker loader_{"loader"};
};

}  // namespace causeway::node
