#include "cluster/sets/recovery.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/replica/snapshot_install.h"

namespace causeway::node {
namespace {

tl::unexpected<RecoveryError> recovery_error(RecoveryFault fault, const Error& error) {
    return tl::unexpected(RecoveryError{error, fault});
}

}  // namespace

bool ReplicaRecovery::is_founder_of(GroupId group) const {
    return !founding_voters_.voters.empty() &&
           (group.value() <= founding_set_count_ || CAUSEWAY_BUG(kFounderFoundsChild));
}

bool ReplicaRecovery::has_replica(GroupId group) const {
    return is_founder_of(group) || replica::knows(log_, group);
}

std::vector<GroupId> ReplicaRecovery::sets_to_open(std::vector<GroupId> stored) const {
    for (std::uint32_t set = 1; set <= founding_set_count_ && !founding_voters_.voters.empty();
         ++set) {
        stored.emplace_back(set);
    }
    for (const wal::GroupSummary& logged : log_.groups()) {
        stored.push_back(logged.group);
    }
    std::erase_if(
        stored, [](GroupId group) { return !group || group.value() >= kRemovedReplicaRecordBit; });
    std::sort(stored.begin(), stored.end());
    stored.erase(std::unique(stored.begin(), stored.end()), stored.end());
    return stored;
}

tl::expected<RecoveredReplica, RecoveryError> ReplicaRecovery::open_replica(
    const replica::ReplicaOptions& options, Index applied, std::string_view origin) {
    const GroupId group = options.group;
    const raft::Configuration first =
        is_founder_of(group) ? founding_voters_ : raft::Configuration{};
    if (!replica::knows(log_, group) && applied.value() == 0) {
        if (auto written = append_durably_(replica::bootstrap_batch(group, first)); !written) {
            return recovery_error(RecoveryFault::kLogAppendFailed, written.error());
        }
    }
    auto unrecorded = replica::unrecorded_snapshot(group, replica::summary_of(log_, group), origin);
    if (!unrecorded) {
        return recovery_error(RecoveryFault::kDamage, unrecorded.error());
    }
    if (*unrecorded) {
        if (auto written = append_durably_(std::move(**unrecorded)); !written) {
            return recovery_error(RecoveryFault::kLogAppendFailed, written.error());
        }
    }
    auto start = replica::start_of(log_, group, applied, first);
    if (!start) {
        return recovery_error(RecoveryFault::kDamage, start.error());
    }
    auto reader = std::make_unique<replica::WalReader>(log_, group);
    if (auto sound = raft::check_start(options.raft, *start, *reader); !sound) {
        return recovery_error(RecoveryFault::kDamage, sound.error());
    }
    return RecoveredReplica{std::move(*start), std::move(reader)};
}

}  // namespace causeway::node
