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
    const wal::LogStatus log = data.writer().status().log;
    const NodeOptions& options = data.options();
    return log.over_limit ||
           (log.used_bytes > options.log.bytes_max / 4 &&
            data.log_disk().free_bytes().value_or(UINT64_MAX) < 2 * options.disk_reserve_bytes);
}

SetsOnDisk sets_on_disk(Lane& lane) {
    SetsOnDisk sets;
    for (const auto& [id, held] : lane.sets()) {
        sets[id] = held->on_disk();
        sets[id].copied = held->is_mirror() || held->split().stage == SplitStage::kHalf;
    }
    return sets;
}

}  // namespace

DiskKeeper::DiskKeeper(DataDirectory& data, ControlHost& host, Lanes& lanes,
                       const BackupSource& backups)
    : data_(data),
      host_(host),
      lanes_(lanes),
      backups_(backups),
      watch_(data.options().disk_reserve_bytes, data.options().log.segment_bytes),
      plan_(data.options().disk_plan),
      flushed_at_(host.core().clock().mono_ms()) {}

void DiskKeeper::on_tick() {
    const MonoMs now = host_.core().clock().mono_ms();
    check_free_space(now);
    divide_disk_among_sets();
    pace_snapshots(now);
    check_departures();
    release_retained_logs(now);
    flush(now);
    measure_sets(now);
}

void DiskKeeper::measure_sets(MonoMs now) {
    constexpr MonoMs kMeasureMs = 2'000;
    constexpr MonoMs kIdleMs = 30'000;
    const std::uint64_t work = data_.logged_bytes() + data_.store().pulse();
    if (!data_.options().core || !measuring_.expired() ||
        now - measured_at_ < (work == measured_work_ ? kIdleMs : kMeasureMs)) {
        return;
    }
    measured_at_ = now;
    measured_work_ = work;
    const std::shared_ptr<void> token = std::make_shared<char>();
    measuring_ = token;
    lanes_.hosts().front()->tables().loader().run([this, token] {
        for (const auto& set : data_.store().group_bytes()) {
            lanes_.gauges().change(set.first,
                                   [&set](SetGauge& gauge) { gauge.bytes = set.second; });
        }
    });
}

void DiskKeeper::check_free_space(MonoMs now) {
    const auto free_bytes = data_.log_disk().free_bytes();
    const auto line = watch_.measure(free_bytes ? std::optional(*free_bytes) : std::nullopt,
                                     data_.writer().status(), now, data_.store().commits_wait());
    host_.core().set_disk_low(watch_.low());
    if (line) {
        data_.log_line(*line);
    }
    if (plan_.disk_bytes != 0) {
        std::error_code unknown;
        const auto space = std::filesystem::space(data_.options().data_dir, unknown);
        plan_.disk_bytes = unknown ? plan_.disk_bytes : space.capacity;
    }
}

void DiskKeeper::measure_backlogs(const state::DiskBytes& backlogs) {
    const std::uint64_t pool = pool_bytes_of(plan_);
    const std::uint64_t reserve = std::min(watch_.free_bytes(), data_.options().disk_reserve_bytes);
    const std::uint64_t free = std::min(watch_.free_bytes() - reserve, pool);
    if (!watch_.scarce()) {
        plan_.scarce_bytes = 0;
    } else if (plan_.scarce_bytes == 0) {
        plan_.scarce_bytes = 1 + sum_of(backlogs) + backlogs.spare + free - free / 4;
    }
    forecast_.measure(backlogs, pool, free + backlogs.spare, host_.core().clock().mono_ms());
}

void DiskKeeper::divide_disk_among_sets() {
    if (!data_.options().core || std::exchange(dividing_disk_, true)) {
        return;
    }
    host_.core().ask_lanes(&sets_on_disk, [this](std::vector<SetsOnDisk> of_lanes) {
        dividing_disk_ = false;
        SetsOnDisk all;
        for (SetsOnDisk& some : of_lanes) {
            all.merge(some);
        }
        const SetsOnDisk before = all;
        measure_backlogs(backlogs_of(all));
        divide_disk(plan_, all);
        for (const auto& [id, set] : all) {
            if (set.allowed != before.at(id).allowed) {
                host_.core().tell_lane(id, [id = id, allowed = set.allowed](Lane& lane) {
                    if (SetReplica* held = lane.find_set(id)) {
                        held->on_disk().allowed = allowed;
                    }
                });
            }
        }
    });
}

void DiskKeeper::check_departures() {
    if (backups_.busy() || (!data_.has_links() && !host_.model()->growth.last_child)) {
        return;  // A backup may still read a set that this node led when it began.
    }
    host_.core().tell_lanes([this, model = host_.model()](Lane& lane) {
        LaneHost& own = lanes_.host_of(lane);
        if (!own.departures().tick(*model)) {
            return;
        }
        lanes_.to_core([this, &own](Core&) {
            host_.control().view([&own](ClusterView view) {
                own.post([&own, reports = std::move(view.reports)](Lane&) {
                    own.departures().on_reports(reports);
                });
            });
        });
    });
}

void DiskKeeper::pace_snapshots(MonoMs now) {
    if (!data_.options().core || !data_.has_links()) {
        return;
    }
    const auto tell_lanes = [this] {
        host_.core().tell_lanes(
            [room = snapshot_room_](Lane& lane) { lane.view().snapshot_capacity = room; });
    };
    const bool takes = !data_.store().commits_wait() &&
                       watch_.accepts_chunks(data_.options().store_write_buffer_bytes);
    if (std::exchange(snapshot_room_.accepts_chunks, takes) != takes) {
        tell_lanes();
    }
    if (!pace_.needs_reports(data_.logged_bytes(), watch_.free_bytes(), now)) {
        return;
    }
    host_.control().view([this, tell_lanes](const ClusterView& view) {
        std::set<NodeId> pressed =
            pace_.nodes_to_throttle(view.reports, host_.core().clock().mono_ms());
        if (pressed != snapshot_room_.filling_nodes) {
            snapshot_room_.filling_nodes = std::move(pressed);
            tell_lanes();
        }
    });
}

void DiskKeeper::flush(MonoMs now) {
    if (!flush_.expired()) {
        host_.core().tell_lanes([this](Lane& lane) {
            lanes_.host_of(lane).tables().poll_flush(
                [this](Lane& its, GroupId set) { compact_flushed(its, set); });
        });
        return;
    }
    const NodeOptions& options = data_.options();
    const std::uint64_t logged = data_.logged_bytes() - flushed_bytes_;
    // After growth a flush is due, since parents retained their logs and mirrors duplicated them.
    const bool growing = control::is_growing(*host_.model());
    const bool has_grown = std::exchange(growing_, growing) && !growing;
    const bool due = has_grown || logged >= options.flush.bytes ||
                     now - flushed_at_ >= options.flush.interval_s * 1000ULL ||
                     log_must_shrink(data_);
    if (!due || logged == 0) {
        return;
    }
    flushed_bytes_ += logged;
    flushed_at_ = now;
    const std::shared_ptr<void> token = std::make_shared<char>();
    flush_ = token;
    host_.core().tell_lanes(
        [this, token](Lane& lane) { lanes_.host_of(lane).tables().await_flush(lane, token); });
    lanes_.run_after_stored(true, [this] { data_.store().flush_async(); });
}

void DiskKeeper::compact_flushed(Lane& lane, GroupId set) const {
    SetReplica& own = *lane.find_set(set);
    replica::Replica& replica = own.replica();
    const Index flushed = lanes_.host_of(set).tables().flushed(set);
    std::uint64_t upto = std::min({flushed, replica.applied(), own.compaction_limit()}).value();
    // Some entries are retained, so that a briefly absent replica needs no snapshot.
    const bool keeps = data_.has_links() && !log_must_shrink(data_);
    upto -= std::min(upto, keeps ? data_.options().kept_entries : 0);
    upto = std::min(upto, backups_.compaction_limit(own, lane.view().disk_low).value());
    // Raft drops its cached entries first, and then the write-ahead log compacts them.
    if (auto batch = replica.compact(Index(upto))) {
        lane.view().ports.append(set, 0, std::move(*batch));
    }
}

DiskKeeper::RetainedLogs DiskKeeper::retained_logs(Lane& lane) const {
    RetainedLogs kept;
    for (const auto& [set, held] : lane.sets()) {
        const Index limit =
            std::min({lanes_.host_of(set).tables().flushed(set), held->compaction_limit(),
                      backups_.compaction_limit(*held, lane.view().disk_low)});
        if (limit > held->replica().raft().log().compacted()) {
            kept.emplace_back(&held->replica(), limit);
        }
    }
    return kept;
}

DiskKeeper::RetainedLogs DiskKeeper::retained_control_log() const {
    ControlGroup& group = host_.control().group();
    replica::Replica* replica = group.replica();
    if (replica == nullptr || group.compaction_limit() <= replica->raft().log().compacted()) {
        return {};
    }
    return {{replica, group.compaction_limit()}};
}

// Retained entries are compacted once all replicas have applied them. Followers check this
// themselves, because any of them may be the next leader.
void DiskKeeper::release_retained_logs(MonoMs now) {
    constexpr MonoMs kReleaseMs = 5'000;
    if (!data_.has_links() || now - released_at_ < kReleaseMs) {
        return;
    }
    released_at_ = now;
    const auto on_view = [this](ClusterView view) {
        const auto reports = std::make_shared<const Reports>(std::move(view.reports));
        compact_retained(retained_control_log(), *reports, host_);
        host_.core().tell_lanes([this, reports](Lane& lane) {
            compact_retained(retained_logs(lane), *reports, lane.view().ports);
        });
    };
    host_.core().ask_lanes([this](Lane& lane) { return retained_logs(lane).size(); },
                           [this, on_view](const std::vector<std::size_t>& kept) {
                               if (*std::max_element(kept.begin(), kept.end()) != 0 ||
                                   !retained_control_log().empty()) {
                                   host_.control().view(on_view);
                               }
                           });
}

}  // namespace causeway::node
