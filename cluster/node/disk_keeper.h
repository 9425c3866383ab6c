// Keeps a node's disk from filling: it watches the free space, divides the disk among the sets, has
// the store flushed and then the log compacted, has replicas erased that were moved away, and paces
// what snapshots take. Core loop; work on a set is posted to that set's lane.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "cluster/backup/backup_source.h"
#include "cluster/members/transfer_pace.h"
#include "cluster/node/control_host.h"
#include "cluster/sets/disk_forecast.h"
#include "cluster/sets/disk_watch.h"

namespace causeway::node {

class DiskKeeper {
public:
    // All arguments must outlive this object.
    DiskKeeper(DataDirectory& data, ControlHost& host, Lanes& lanes, const BackupSource& backups);

    // Runs all periodic checks of the disk. Call it a few times a second.
    void on_tick();
    [[nodiscard]] const DiskWatch& watch() const { return watch_; }
    [[nodiscard]] const BacklogCapacity& backlog_capacity() const { return forecast_.capacity(); }

private:
    using RetainedLogs = std::vector<std::pair<replica::Replica*, Index>>;

    void check_free_space(MonoMs now);
    void measure_backlogs(const state::DiskBytes& backlogs);
    void divide_disk_among_sets();
    void check_departures();
    void pace_snapshots(MonoMs now);
    void measure_sets(MonoMs now);
    void flush(MonoMs now);
    void release_retained_logs(MonoMs now);
    [[nodiscard]] RetainedLogs retained_control_log() const;
    // These two run on the lane's loop.
    void compact_flushed(Lane& lane, GroupId set) const;
    [[nodiscard]] RetainedLogs retained_logs(Lane& lane) const;

    DataDirectory& data_;
    ControlHost& host_;
    Lanes& lanes_;
    const BackupSource& backups_;
    DiskWatch watch_;
    DiskPlan plan_;  // It has the current size of the file system.
    DiskForecast forecast_;
    TransferPace pace_;
    SnapshotCapacity snapshot_room_;  // the value that was last sent to the lanes
    std::weak_ptr<void> flush_;       // The lanes hold this token until a flush ends.
    MonoMs flushed_at_;
    std::uint64_t flushed_bytes_ = 0;  // the bytes that had been logged at `flushed_at_`
    MonoMs released_at_ = 0;
    bool dividing_disk_ = false;  // The lanes are being asked what their sets use.
    std::weak_ptr<void> measuring_;
    MonoMs measured_at_ = 0;
    std::uint64_t measured_work_ = 0;  // what the log and the store had done by `measured_at_`
    bool growing_ = false;
};

}  // namespace causeway::node
