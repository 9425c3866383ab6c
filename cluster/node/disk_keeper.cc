#include "cluster/node/disk_keeper.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace causeway::node {
namespace {

void compact_retained(const std::vector<std::pair<replica::Replica*, Index>>& kept,
                      const Reports& reports, NodePorts& ports) {
    for (const auto& [replica, limit] : kept) {
        const raft::Raft& raft = replica->raft();
        const Index upto =
            std::min(limit, applied_by_all(reports, replica->group(), raft.configuration()));
        // Keep the latest configuration entry: Raft falls back to it if a later one is truncated.
        if (upto < raft.configuration_index()) {
            continue;
        }
        if (auto batch = replica->compact(upto)) {
            ports.append(replica->group(), 0, std::move(*batch));
        }
    }
}

// Returns whether the log must retain nothing for absent replicas: it is beyond its limit, or it is
// large while the disk is close to refusing publishes.
bool log_must_shrink(DataDirectory& data) {
    const wal::LogStatus log = data.wal_writer().status().log;
    const NodeOptions& options = data.options();
    return log.over_limit ||
           (log.used_bytes > options.log.bytes_max / 4 &&
            data.log_disk().free_bytes().value_or(UINT64_MAX) < 2 * options.disk_reserve_bytes);
}

DiskUsageBySet sets_on_disk(Lane& lane) {
    DiskUsageBySet sets;
    for (const auto& [id, held] : lane.sets()) {
        sets[id] = held->on_disk();
        sets[id].duplicates_other_set =
            held->is_mirror() || held->split().stage == SplitStage::kHalf;
    }
    return sets;
}

}  // namespace

DiskSpaceKeeper::DiskSpaceKeeper(DataDirectory& data, ControlHost& host, Lanes& lanes,
                                 const BackupSource& backups)
    : data_directory_(data),
      control_host_(host),
      lanes_(lanes),
      backup_source_(backups),
      disk_watch_(data.options().disk_reserve_bytes, data.options().log.segment_bytes),
      disk_budget_(data.options().disk_plan),
      store_flush_begun_at_(host.core().clock().mono_ms()) {}

void DiskSpaceKeeper::on_tick() {
    const MonoMs now = control_host_.core().clock().mono_ms();
    check_free_space(now);
    divide_disk_among_sets();
    throttle_publishers_during_snapshots(now);
    erase_moved_away_replicas();
    compact_logs_applied_by_all(now);
    flush_store_if_due(now);
    measure_set_sizes(now);
}

void DiskSpaceKeeper::measure_set_sizes(MonoMs now) {
    constexpr MonoMs kMeasureMs = 2'000;
    constexpr MonoMs kIdleMs = 30'000;
    const std::uint64_t work =
        data_directory_.wal_appended_bytes() + data_directory_.store().pulse();
    if (!data_directory_.options().core || !size_measurement_in_progress_.expired() ||
        now - set_sizes_measured_at_ <
            (work == write_activity_at_last_sizing_ ? kIdleMs : kMeasureMs)) {
        return;
    }
    set_sizes_measured_at_ = now;
    write_activity_at_last_sizing_ = work;
    const std::shared_ptr<void> token = std::make_shared<char>();
    size_measurement_in_progress_ = token;
    lanes_.hosts().front()->tables().loader().run([this, token] {
        for (const auto& set : data_directory_.store().group_bytes()) {
            lanes_.measurements().update_size_and_load(
                set.first, [&set](ReplicaSizeAndLoad& measured) { measured.bytes = set.second; });
        }
    });
}

void DiskSpaceKeeper::check_free_space(MonoMs now) {
    const auto free_bytes = data_directory_.log_disk().free_bytes();
    const auto line = disk_watch_.update_free_space(
        free_bytes ? std::optional(*free_bytes) : std::nullopt,
        data_directory_.wal_writer().status(), now, data_directory_.store().commits_wait());
    control_host_.core().set_disk_low(disk_watch_.is_disk_low());
    if (line) {
        data_directory_.log_line(*line);
    }
    if (disk_budget_.disk_bytes != 0) {
        std::error_code unknown;
        const auto space = std::filesystem::space(data_directory_.options().data_dir, unknown);
        disk_budget_.disk_bytes = unknown ? disk_budget_.disk_bytes : space.capacity;
    }
}

void DiskSpaceKeeper::update_backlog_forecast(const state::DiskBytes& backlogs) {
    const std::uint64_t pool = pool_bytes_of(disk_budget_);
    const std::uint64_t reserve =
        std::min(disk_watch_.free_bytes(), data_directory_.options().disk_reserve_bytes);
    const std::uint64_t free = std::min(disk_watch_.free_bytes() - reserve, pool);
    if (!disk_watch_.is_nearly_full()) {
        disk_budget_.scarce_disk_backlog_bytes_max = 0;
    } else if (disk_budget_.scarce_disk_backlog_bytes_max == 0) {
        disk_budget_.scarce_disk_backlog_bytes_max =
            1 + total_backlog_bytes(backlogs) + backlogs.deletable_stream_bytes + free - free / 4;
    }
    backlog_forecast_.add_sample(backlogs, pool, free + backlogs.deletable_stream_bytes,
                                 control_host_.core().clock().mono_ms());
}

void DiskSpaceKeeper::send_disk_pressure_to_lanes() {
    control_host_.core().tell_lanes(
        [pressure = disk_pressure_](Lane& lane) { lane.view().disk_pressure = pressure; });
}

void DiskSpaceKeeper::divide_disk_among_sets() {
    if (!data_directory_.options().core || std::exchange(disk_division_in_progress_, true)) {
        return;
    }
    control_host_.core().ask_lanes(&sets_on_disk, [this](std::vector<DiskUsageBySet> of_lanes) {
        disk_division_in_progress_ = false;
        DiskUsageBySet all;
        for (DiskUsageBySet& some : of_lanes) {
            all.merge(some);
        }
        const DiskUsageBySet before = all;
        update_backlog_forecast(total_backlogs_by_kind(all));
        divide_disk(disk_budget_, all);
        for (const auto& [id, set] : all) {
            if (set.allowed != before.at(id).allowed) {
                control_host_.core().tell_lane(id, [id = id, allowed = set.allowed](Lane& lane) {
                    if (SetReplica* held = lane.find_set(id)) {
                        held->on_disk().allowed = allowed;
                    }
                });
            }
        }
    });
}

void DiskSpaceKeeper::erase_moved_away_replicas() {
    if (backup_source_.has_open_cuts() ||
        (!data_directory_.has_peer_links() && !control_host_.model()->growth.last_child)) {
        return;  // A backup may still read a set that this node led when it began.
    }
    control_host_.core().tell_lanes([this, model = control_host_.model()](Lane& lane) {
        LaneHost& own = lanes_.host_of(lane);
        if (!own.replica_eraser().tick_needs_reports(*model)) {
            return;
        }
        lanes_.to_core([this, &own](Core&) {
            control_host_.control().view([&own](ClusterView view) {
                own.post([&own, reports = std::move(view.reports)](Lane&) {
                    own.replica_eraser().on_reports(reports);
                });
            });
        });
    });
}

void DiskSpaceKeeper::throttle_publishers_during_snapshots(MonoMs now) {
    if (!data_directory_.options().core || !data_directory_.has_peer_links()) {
        return;
    }
    const bool takes = !data_directory_.store().commits_wait() &&
                       disk_watch_.has_space_for_snapshot_chunks(
                           data_directory_.options().store_write_buffer_bytes);
    if (std::exchange(disk_pressure_.has_space_for_snapshot_chunks, takes) != takes) {
        send_disk_pressure_to_lanes();
    }
    if (!snapshot_throttle_.should_request_reports(data_directory_.wal_appended_bytes(),
                                                   disk_watch_.free_bytes(), now)) {
        return;
    }
    control_host_.control().view([this](const ClusterView& view) {
        std::set<NodeId> pressed = snapshot_throttle_.nodes_to_throttle(
            view.reports, control_host_.core().clock().mono_ms());
        if (pressed != disk_pressure_.nodes_with_filling_disk) {
            disk_pressure_.nodes_with_filling_disk = std::move(pressed);
            send_disk_pressure_to_lanes();
        }
    });
}

void DiskSpaceKeeper::flush_store_if_due(MonoMs now) {
    if (!flush_in_progress_.expired()) {
        control_host_.core().tell_lanes([this](Lane& lane) {
            lanes_.host_of(lane).tables().poll_flush(
                [this](Lane& its, GroupId set) { compact_log_to_flushed_index(its, set); });
        });
        return;
    }
    const NodeOptions& options = data_directory_.options();
    const std::uint64_t logged = data_directory_.wal_appended_bytes() - logged_bytes_at_last_flush_;
    // After growth a flush is due, since parents retained their logs and mirrors duplicated them.
    const bool growing = control::is_growing(*control_host_.model());
    const bool has_grown = std::exchange(cluster_is_growing_, growing) && !growing;
    const bool due = has_grown || logged >= options.flush.bytes ||
                     now - store_flush_begun_at_ >= options.flush.interval_s * 1000ULL ||
                     log_must_shrink(data_directory_);
    if (!due || logged == 0) {
        return;
    }
    logged_bytes_at_last_flush_ += logged;
    store_flush_begun_at_ = now;
    const std::shared_ptr<void> token = std::make_shared<char>();
    flush_in_progress_ = token;
    control_host_.core().tell_lanes(
        [this, token](Lane& lane) { lanes_.host_of(lane).tables().await_flush(lane, token); });
    lanes_.run_after_applied_state_is_stored(true,
                                             [this] { data_directory_.store().flush_async(); });
}

void DiskSpaceKeeper::compact_log_to_flushed_index(Lane& lane, GroupId set) const {
    SetReplica& own = *lane.find_set(set);
    replica::Replica& replica = own.replica();
    const Index flushed = lanes_.host_of(set).tables().flushed_index(set);
    std::uint64_t upto = std::min({flushed, replica.applied(), own.compaction_limit()}).value();
    // Some entries are retained, so that a briefly absent replica needs no snapshot.
    const bool keeps = data_directory_.has_peer_links() && !log_must_shrink(data_directory_);
    upto -= std::min(upto, keeps ? data_directory_.options().kept_entries : 0);
    upto = std::min(upto,
                    backup_source_.compaction_limit_for_backups(own, lane.view().disk_low).value());
    // Raft drops its cached entries first, and then the write-ahead log compacts them.
    if (auto batch = replica.compact(Index(upto))) {
        lane.view().ports.append(set, 0, std::move(*batch));
    }
}

DiskSpaceKeeper::CompactionLimits DiskSpaceKeeper::logs_kept_for_replicas(Lane& lane) const {
    CompactionLimits kept;
    for (const auto& [set, held] : lane.sets()) {
        const Index limit =
            std::min({lanes_.host_of(set).tables().flushed_index(set), held->compaction_limit(),
                      backup_source_.compaction_limit_for_backups(*held, lane.view().disk_low)});
        if (limit > held->replica().raft().log().compacted()) {
            kept.emplace_back(&held->replica(), limit);
        }
    }
    return kept;
}

DiskSpaceKeeper::CompactionLimits DiskSpaceKeeper::kept_control_log() const {
    ControlGroup& group = control_host_.control().group();
    replica::Replica* replica = group.replica();
    if (replica == nullptr || group.compaction_limit() <= replica->raft().log().compacted()) {
        return {};
    }
    return {{replica, group.compaction_limit()}};
}

// Retained entries are compacted once all replicas have applied them. Followers check this
// themselves, because any of them may be the next leader.
void DiskSpaceKeeper::compact_logs_applied_by_all(MonoMs now) {
    constexpr MonoMs kReleaseMs = 5'000;
    if (!data_directory_.has_peer_links() || now - kept_logs_checked_at_ < kReleaseMs) {
        return;
    }
    kept_logs_checked_at_ = now;
    const auto on_view = [this](ClusterView view) {
        const auto reports = std::make_shared<const Reports>(std::move(view.reports));
        compact_retained(kept_control_log(), *reports, control_host_);
        control_host_.core().tell_lanes([this, reports](Lane& lane) {
            compact_retained(logs_kept_for_replicas(lane), *reports, lane.view().ports);
        });
    };
    control_host_.core().ask_lanes(
        [this](Lane& lane) { return logs_kept_for_replicas(lane).size(); },
        [this, on_view](const std::vector<std::size_t>& kept) {
            if (*std::max_element(kept.begin(), kept.end()) != 0 || !kept_control_log().empty()) {
                control_host_.control().view(on_view);
            }
        });
}

}  // namespace causeway::node
