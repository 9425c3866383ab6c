#include "cluster/backup/scrub.h"

#include <algorithm>
#include <utility>

namespace causeway::node {
namespace {

Index index_for(GroupId group, const std::vector<std::uint64_t>& upto) {
    return Index(group.value() < upto.size() ? upto[group.value()] : 0);
}

}  // namespace

// Entries retained for absent replicas or backups are removed too. Those then get a snapshot.
void Scrub::advance(const std::vector<std::uint64_t>& upto,
                    absl::AnyInvocable<void(std::string)> take) {
    if (upto != targets_ && stage_ != Stage::kRewriting) {
        targets_ = upto;
        stage_ = Stage::kApplying;
    }
    const bool compacts = stage_ == Stage::kCompacting && !node_.backups.busy();
    const auto on_lane = [wanted = targets_, compacts](Lane& lane) {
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
    node_.core.ask_lanes(on_lane, [this, upto, asked = targets_, take = std::move(take)](
                                      const std::vector<GroupId>& behind) mutable {
        take(asked == targets_ && upto == targets_
                 ? run_stage(*std::max_element(behind.begin(), behind.end()))
                 : "it is busy with another request");
    });
}

std::string Scrub::run_stage(GroupId behind) {
    if (stage_ == Stage::kApplying) {
        if (std::string why = reason_to_wait(behind); !why.empty()) {
            return why;
        }
        rewrite_store();
    }
    if (stage_ == Stage::kRewriting) {
        return "it rewrites the files of its store";
    }
    if (stage_ == Stage::kCompacting) {
        if (!compact_logs()) {
            return "it shortens its log, and waits for any snapshot or backup that needs it";
        }
        node_.writer.retire_segments();
        stage_ = Stage::kRetiring;
    }
    if (!node_.writer.log().has_retired_segments()) {
        return {};
    }
    const std::string error = node_.writer.status().log.prepare_error;
    return "it replaces the segments of its log" + (error.empty() ? "" : ": " + error);
}

std::string Scrub::reason_to_wait(GroupId behind) const {
    if (behind) {
        return "its replica of set " + std::to_string(behind.value()) + " has to catch up";
    }
    if (node_.backups.busy()) {
        return "it waits for the end of a backup";
    }
    if (node_.core.disk_low()) {
        return "its disk has no room to rewrite the store: free some";
    }
    return node_.core.clock().mono_ms() < retry_at_ ? failure_ : std::string();
}

void Scrub::rewrite_store() {
    static constexpr MonoMs kRetryMs = 30'000;  // Each try may fill the disk that the log is on.
    stage_ = Stage::kRewriting;
    node_.rewrite_store([this](const Result<>& rewritten) {
        stage_ = rewritten ? Stage::kCompacting : Stage::kApplying;
        if (!rewritten) {
            failure_ = rewritten.error().message + "; it will try again";
            retry_at_ = node_.core.clock().mono_ms() + kRetryMs;
        }
    });
}

bool Scrub::compact_logs() {
    if (node_.backups.busy()) {
        return false;
    }
    ControlGroup& group = node_.control.group();
    const Index wanted = index_for(control::kControlGroup, targets_);
    bool saved = group.model().applied >= wanted && !group.saving();
    if (group.replica() != nullptr) {
        group.save_soon();
        if (auto batch = group.replica()->compact(std::min(group.compaction_limit(), wanted))) {
            node_.ports.append(control::kControlGroup, 0, std::move(*batch));
        }
        saved = group.compaction_limit() >= wanted;
    }
    const std::vector<wal::GroupSummary> durable = node_.writer.log().groups();
    return saved && std::all_of(durable.begin(), durable.end(), [this](const auto& log) {
               return log.compaction.index >= std::min(log.last, index_for(log.group, targets_));
           });
}

}  // namespace causeway::node
