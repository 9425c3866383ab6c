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

class DiskSpaceKeeper {
public:
    // All arguments must outlive this object.
    DiskSpaceKeeper(DataDirectory& data, ControlHost& host, Lanes& lanes,
                    const BackupSource& backups);

    // Runs all periodic checks of the disk. Call it a few times a second.
    void on_tick();
    [[nodiscard]] const DiskWatch& watch() const { return disk_watch_; }
    [[nodiscard]] std::uint64_t file_system_bytes() const { return disk_budget_.disk_bytes; }
    [[nodiscard]] const BacklogCapacity& backlog_capacity() const {
        return backlog_forecast_.capacity();
    }

private:
    using CompactionLimits = std::vector<std::pair<replica::Replica*, Index>>;

    void check_free_space(MonoMs now);
    void update_backlog_forecast(const state::DiskBytes& backlogs);
    void send_disk_pressure_to_lanes();
    void divide_disk_among_sets();
    void erase_moved_away_replicas();
    void throttle_publishers_during_snapshots(MonoMs now);
    void measure_set_sizes(MonoMs now);
    void flush_store_if_due(MonoMs now);
    void compact_logs_applied_by_all(MonoMs now);
    [[nodiscard]] CompactionLimits kept_control_log() const;
    // These two run on the lane's loop.
    void compact_log_to_flushed_index(Lane& lane, GroupId set) const;
    [[nodiscard]] CompactionLimits logs_kept_for_replicas(Lane& lane) const;

    DataDirectory& data_directory_;
    ControlHost& control_host_;
    Lanes& lanes_;
    const BackupSource& backup_source_;
    DiskWatch disk_watch_;
    NodeDiskBudget disk_budget_;  // It has the current size of the file system.
    DiskForecast backlog_forecast_;
    SnapshotTransferThrottle snapshot_throttle_;
    DiskPressure disk_pressure_;             // the value that was last sent to the lanes
    std::weak_ptr<void> flush_in_progress_;  // It expires when every lane has flushed.
    MonoMs store_flush_begun_at_;
    std::uint64_t logged_bytes_at_last_flush_ = 0;
    MonoMs kept_logs_checked_at_ = 0;
    bool disk_division_in_progress_ = false;  // The lanes are being asked what their sets use.
    std::weak_ptr<void> size_measurement_in_progress_;
    MonoMs set_sizes_measured_at_ = 0;
    std::uint64_t write_activity_at_last_sizing_ = 0;
    bool cluster_is_growing_ = false;
};

}  // namespace causeway::node
