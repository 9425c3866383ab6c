#include "cluster/sets/recovery.h"

#include <utility>

#include "core/replica/snapshot_install.h"

namespace causeway::node {
namespace {

tl::unexpected<RecoveryError> not_recovered(RecoveryFault fault, const Error& error) {
    return tl::unexpected(RecoveryError{error, fault});
}

}  // namespace

bool Recovery::holds(GroupId group) const {
    return !founders_.voters.empty() || replica::knows(log_, group);
}

tl::expected<RecoveredReplica, RecoveryError> Recovery::open_replica(
    const replica::ReplicaOptions& options, Index applied, std::string_view origin) {
    const GroupId group = options.group;
    if (!replica::knows(log_, group) && applied.value() == 0) {
        if (auto written = append_(replica::bootstrap_batch(group, founders_)); !written) {
            return not_recovered(RecoveryFault::kNotWritten, written.error());
        }
    }
    auto unrecorded = replica::unrecorded_snapshot(group, replica::summary_of(log_, group), origin);
    if (!unrecorded) {
        return not_recovered(RecoveryFault::kDamage, unrecorded.error());
    }
    if (*unrecorded) {
        if (auto written = append_(std::move(**unrecorded)); !written) {
            return not_recovered(RecoveryFault::kNotWritten, written.error());
        }
    }
    auto start = replica::start_of(log_, group, applied, founders_);
    if (!start) {
        return not_recovered(RecoveryFault::kDamage, start.error());
    }
    auto reader = std::make_unique<replica::WalReader>(log_, group);
    if (auto sound = raft::check_start(options.raft, *start, *reader); !sound) {
        return not_recovered(RecoveryFault::kDamage, sound.error());
    }
    return RecoveredReplica{std::move(*start), std::move(reader)};
}

}  // namespace causeway::node
