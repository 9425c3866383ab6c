#include "cluster/backup/scrub.h"

#include <algorithm>
#include <utility>

namespace causeway::node {
namespace {

Index index_for(GroupId group, const std::vector<std::uint64_t>& target_indexes) {
    return Index(group.value() < target_indexes.size() ? target_indexes[group.value()] : 0);
}

// Sealing and erasure may ask at the same time, and a scrub up to later indexes serves both.
bool covers(const std::vector<std::uint64_t>& held, const std::vector<std::uint64_t>& asked) {
    return asked.size() <= held.size() &&
           std::equal(asked.begin(), asked.end(), held.begin(), std::less_equal<>());
}

}  // namespace

// Entries retained for absent replicas or backups are removed too. Those then get a snapshot.
void OverwrittenValueScrub::advance(const std::vector<std::uint64_t>& target_indexes,
                                    absl::AnyInvocable<void(std::string)> take) {
    if (!covers(target_indexes_, target_indexes) && stage_ != Stage::kRewritingStore) {
        target_indexes_.resize(std::max(target_indexes_.size(), target_indexes.size()));
        for (std::size_t group = 0; group < target_indexes.size(); ++group) {
            target_indexes_[group] = std::max(target_indexes_[group], target_indexes[group]);
        }
        stage_ = Stage::kAwaitingApply;
    }
    const bool compacts =
        stage_ == Stage::kCompactingLogs && !dependencies_.backups.has_open_cuts();
    const auto on_lane = [wanted = target_indexes_, compacts](Lane& lane) {
        GroupId behind;
        for (const auto& [id, held] : lane.sets()) {
            replica::Replica& replica = held->replica();
            const Index index = index_for(id, wanted);
            behind = replica.applied() < index || held->snapshots().is_receiving() ? id : behind;
            auto batch = compacts ? replica.compact(std::min(held->compaction_limit(), index))
                                  : std::nullopt;
            if (batch) {
                lane.view().ports.append(id, 0, std::move(*batch));
            }
        }
        return behind;
    };
    dependencies_.core.ask_lanes(
        on_lane, [this, target_indexes, asked = target_indexes_,
                  take = std::move(take)](const std::vector<GroupId>& behind) mutable {
            take(asked == target_indexes_ && covers(target_indexes_, target_indexes)
                     ? run_current_stage(*std::max_element(behind.begin(), behind.end()))
                     : "it is busy with another request");
        });
}

std::string OverwrittenValueScrub::run_current_stage(GroupId behind) {
    if (stage_ == Stage::kAwaitingApply) {
        if (std::string why = reason_to_wait(behind); !why.empty()) {
            return why;
        }
        rewrite_store();
    }
    if (stage_ == Stage::kRewritingStore) {
        return "it rewrites the files of its store";
    }
    if (stage_ == Stage::kCompactingLogs) {
        if (!compact_logs()) {
            return "it shortens its log, and waits for any snapshot or backup that needs it";
        }
        dependencies_.writer.retire_segments();
        stage_ = Stage::kRetiringSegments;
    }
    if (!dependencies_.writer.log().has_retired_segments()) {
        return {};
    }
    const std::string error = dependencies_.writer.status().log.prepare_error;
    return "it replaces the segments of its log" + (error.empty() ? "" : ": " + error);
}

std::string OverwrittenValueScrub::reason_to_wait(GroupId behind) const {
    if (behind) {
        return "its replica of set " + std::to_string(behind.value()) + " has to catch up";
    }
    if (dependencies_.backups.has_open_cuts()) {
        return "it waits for the end of a backup";
    }
    if (dependencies_.core.disk_low()) {
        return "its disk has no room to rewrite the store: free some";
    }
    return dependencies_.core.clock().mono_ms() < rewrite_retry_at_ ? rewrite_error_
                                                                    : std::string();
}

void OverwrittenValueScrub::rewrite_store() {
    static constexpr MonoMs kRetryMs = 30'000;  // Each try may fill the disk that the log is on.
    stage_ = Stage::kRewritingStore;
    dependencies_.rewrite_store([this](const Result<>& rewritten) {
        stage_ = rewritten ? Stage::kCompactingLogs : Stage::kAwaitingApply;
        if (!rewritten) {
            rewrite_error_ = rewritten.error().message + "; it will try again";
            rewrite_retry_at_ = dependencies_.core.clock().mono_ms() + kRetryMs;
        }
    });
}

bool OverwrittenValueScrub::compact_logs() {
    if (dependencies_.backups.has_open_cuts()) {
        return false;
    }
    ControlGroup& group = dependencies_.control.group();
    const Index wanted = index_for(control::kControlGroup, target_indexes_);
    bool saved = group.model().applied >= wanted && !group.saving();
    if (group.replica() != nullptr) {
        group.save_soon();
        if (auto batch = group.replica()->compact(std::min(group.compaction_limit(), wanted))) {
            dependencies_.ports.append(control::kControlGroup, 0, std::move(*batch));
        }
        saved = group.compaction_limit() >= wanted;
    }
    const std::vector<wal::GroupSummary> durable = dependencies_.writer.log().groups();
    return saved && std::all_of(durable.begin(), durable.end(), [this](const auto& log) {
               return log.compaction.index >=
                      std::min(log.last, index_for(log.group, target_indexes_));
           });
}

}  // namespace causeway::node
