// What the core loop asks of the write-ahead log, the store and the disk they are on.
#include <algorithm>
#include <utility>

#include "cluster/node/runtime.h"

namespace causeway::node {

// What waited while the log did may be more than it takes at once.
void Node::Runtime::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    for (const wal::Entry& entry : batch.entries) {
        logged_bytes_ += entry.payload.size();
    }
    const std::uint64_t bytes_max = writer_->log().batch_bytes_max();
    if (wal::Log::staged_bytes_of(batch) <= bytes_max) {
        append_part(group, seq, std::move(batch));
        return;
    }
    std::vector<wal::Batch> parts = wal::in_parts(std::move(batch), bytes_max);
    for (wal::Batch& part : parts) {
        append_part(group, &part == &parts.back() ? seq : 0, std::move(part));
    }
}

// `seq` 0: nobody waits for it.
void Node::Runtime::append_part(GroupId group, std::uint64_t seq, wal::Batch batch) {
    const auto queued =
        writer_->append(std::move(batch), [this, group, seq](const wal::AppendOutcome& outcome) {
            if (!outcome.result) {
                fatal_("the write-ahead log failed: " + outcome.result.error().text());
                return;
            }
            if (seq != 0) {
                appended_->push(Appended{group, seq});
            }
        });
    // What this node's own limits let in is far below half a segment.
    if (!queued && queued.error() == wal::AppendRefusal::kTooLarge) {
        const Fatal& end = options_.too_old ? options_.too_old : fatal_;  // nothing is damaged
        end("a message that another node let in does not fit into half a segment of this node's "
            "log: give this node the largest limits.packet_bytes_max of the cluster, and a "
            "wal.segment_bytes to match");
    }
}

void Node::Runtime::watch_disk() {
    const auto free_bytes = disk_->free_bytes();
    const auto line = disk_watch_.look(free_bytes ? std::optional(*free_bytes) : std::nullopt,
                                       writer_->status(), clock_.mono_ms(), store_->commits_wait());
    core_->view().disk_low = disk_watch_.low();
    if (line && options_.note) {
        options_.note(*line);
    }
}

// Every replica drops the same; the one that leads says so.
void Node::Runtime::note_losses(const replica::Applied& applied) {
    const SetReplica* held =
        applied.inbox_losses.empty() ? nullptr : core_->find_set(applied.group);
    if (held != nullptr && held->serving()) {
        loss_log_.add(applied.inbox_losses);
    }
}

void Node::Runtime::on_maintenance() {
    watch_disk();
    watch_links();
    watch_membership();
    if (const auto line = control_->founding().line(); line && options_.note) {
        options_.note(*line);
    }
    watch_loops();
    watch_departures();
    backup_source_->on_tick();
    keep_level_mark();
    release_kept_logs();
    if (const auto line = loss_log_.line(clock_.mono_ms()); line && options_.note) {
        options_.note(*line);
    }
    const bool due = logged_bytes_ >= options_.flush_bytes ||
                     clock_.mono_ms() - flushed_at_ >= options_.flush_interval_s * 1000ULL ||
                     writer_->status().log.over_limit;
    if (due && !flushing_ && logged_bytes_ != 0) {
        flushing_ = true;
        logged_bytes_ = 0;
        flushed_at_ = clock_.mono_ms();
        for (auto& [set, held] : held_) {
            held.flush_target = core_->find_set(set)->replica().applied();
        }
        // On the apply thread, where the store has those targets.
        apply_thread_.run_apart([this] { store_->flush_async(); });
        return;
    }
    if (!flushing_) {
        return;
    }
    // Reading the store may block, so the apply thread does it.
    for (const auto& [set, held] : held_) {
        apply_thread_.ask(set, [this, set = set](replica::SetState&) {
            loop_.post(
                [this, set, flushed = store_->flushed_applied(set)] { on_flushed(set, flushed); });
        });
    }
}

void Node::Runtime::on_flushed(GroupId set, Index applied) {
    if (!held_.contains(set)) {
        return;  // it was moved away meanwhile
    }
    Held& held = held_.at(set);
    if (applied < held.flush_target || !flushing_) {
        return;
    }
    held.flush_target = Index{};
    held.flushed = applied;
    flushing_ = std::any_of(held_.begin(), held_.end(),
                            [](const auto& item) { return item.second.flush_target != Index{}; });
    SetReplica& own = *core_->find_set(set);
    replica::Replica& replica = own.replica();
    std::uint64_t upto = std::min({applied, replica.applied(), own.compaction_limit()}).value();
    // A replica that was away for a while is given entries rather than the whole state.
    const std::uint64_t kept =
        has_links() && !writer_->status().log.over_limit ? options_.kept_entries : 0;
    upto -= std::min(upto, kept);
    upto = std::min(upto, backup_source_->compaction_limit(own).value());
    // The machine drops its cache first, then the log forgets.
    if (auto batch = replica.compact(Index(upto))) {
        append(set, 0, std::move(*batch));
    }
}

std::vector<std::pair<replica::Replica*, Index>> Node::Runtime::kept_logs() {
    std::vector<std::pair<replica::Replica*, Index>> kept;
    const auto add = [&kept](replica::Replica* replica, Index limit) {
        if (replica != nullptr && limit > replica->raft().log().compacted()) {
            kept.emplace_back(replica, limit);
        }
    };
    add(control_->group().replica(), control_->group().compaction_limit());
    for (const auto& [set, held] : core_->sets()) {
        add(&held->replica(), std::min({held_.at(set).flushed, held->compaction_limit(),
                                        backup_source_->compaction_limit(*held)}));
    }
    return kept;
}

// What is kept for a replica that is away is of no use once all have it. Followers ask for
// themselves: any of them may be the next leader.
void Node::Runtime::release_kept_logs() {
    constexpr MonoMs kReleaseMs = 5'000;
    if (!has_links() || clock_.mono_ms() - released_at_ < kReleaseMs || kept_logs().empty()) {
        return;
    }
    released_at_ = clock_.mono_ms();
    control_->view([this](const ClusterView& view) {
        for (const auto& [replica, limit] : kept_logs()) {
            const raft::Raft& raft = replica->raft();
            const Index upto = std::min(
                limit, applied_by_all(view.reports, replica->group(), raft.configuration()));
            // A change of members that is taken back needs the entry of the one before it.
            if (upto < raft.configuration_index()) {
                continue;
            }
            if (auto batch = replica->compact(upto)) {
                append(replica->group(), 0, std::move(*batch));
            }
        }
    });
}

}  // namespace causeway::node
