#include "cluster/backup/scrub.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

std::string Scrub::advance(const std::vector<std::uint64_t>& upto) {
    if (upto != upto_ && stage_ != Stage::kRewriting) {
        upto_ = upto;
        stage_ = Stage::kApplying;
    }
    if (stage_ == Stage::kApplying) {
        if (std::string why = obstacle(); !why.empty()) {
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

Index Scrub::upto(GroupId group) const {
    return Index(group.value() < upto_.size() ? upto_[group.value()] : 0);
}

std::string Scrub::obstacle() const {
    for (const auto& [id, held] : node_.core.sets()) {
        if (held->replica().applied() < upto(id) || held->receives_snapshot()) {
            return "its replica of set " + std::to_string(id.value()) + " has to catch up";
        }
    }
    if (node_.backups.busy()) {
        return "it waits for the end of a backup";
    }
    if (node_.core.view().disk_low) {
        return "its disk has no room to rewrite the store: free some";
    }
    return node_.core.view().clock.mono_ms() < retry_at_ ? failure_ : std::string();
}

void Scrub::rewrite_store() {
    static constexpr MonoMs kRetryMs = 30'000;  // Each try may fill the disk that the log is on.
    stage_ = Stage::kRewriting;
    node_.rewrite_store([this](const Result<>& rewritten) {
        stage_ = rewritten ? Stage::kCompacting : Stage::kApplying;
        if (!rewritten) {
            failure_ = rewritten.error().message + "; it will try again";
            retry_at_ = node_.core.view().clock.mono_ms() + kRetryMs;
        }
    });
}

// Entries that are kept for replicas that are away, or for an incremental backup, go too. Those get
// the whole state instead.
bool Scrub::compact_logs() {
    const auto compact = [this](replica::Replica& replica, Index limit) {
        if (auto batch = replica.compact(std::min(limit, upto(replica.group())))) {
            node_.ports.append(replica.group(), 0, std::move(*batch));
        }
    };
    if (node_.backups.busy()) {
        return false;
    }
    for (const auto& [id, held] : node_.core.sets()) {
        compact(held->replica(), held->compaction_limit());
    }
    ControlGroup& group = node_.control.group();
    const Index wanted = upto(control::kControlGroup);
    bool saved = group.model().applied >= wanted && !group.saving();
    if (group.replica() != nullptr) {
        group.save_soon();
        compact(*group.replica(), group.compaction_limit());
        saved = group.compaction_limit() >= wanted;
    }
    const std::vector<wal::GroupSummary> durable = node_.writer.log().groups();
    return saved && std::all_of(durable.begin(), durable.end(), [this](const auto& log) {
               return log.compaction.index >= std::min(log.last, upto(log.group));
           });
}

}  // namespace causeway::node
