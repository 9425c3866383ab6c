// Restarts the replicas of a node from what its disk holds. The runtime and the simulation both use
// it. Deterministic; before the core loop runs.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/replica/replica.h"
#include "core/replica/wal_reader.h"

namespace causeway::node {

// Groups of the log that have this bit are no sets, but records about them (ReplicaEraser).
inline constexpr std::uint32_t kRemovedReplicaRecordBit = 1U << 31U;

enum class RecoveryFault : std::uint8_t {
    kLogAppendFailed,        // the log took no append
    kWrittenByNewerVersion,  // a later version wrote the control state
    kDamage,
};
struct RecoveryError : Error {
    RecoveryFault fault = RecoveryFault::kDamage;
};

struct RecoveredReplica {
    raft::Start start;
    std::unique_ptr<replica::WalReader> reader;  // must outlive the replica
};

class ReplicaRecovery {
public:
    using AppendDurably = absl::AnyInvocable<Result<>(wal::Batch)>;

    // `founders`: the voters that the control group and the sets 1 to `founding_sets` begin with;
    // none on a node that joined.
    ReplicaRecovery(const wal::Log& log, raft::Configuration founders, std::uint32_t founding_sets,
                    AppendDurably append)
        : log_(log),
          founding_voters_(std::move(founders)),
          founding_set_count_(founding_sets),
          append_durably_(std::move(append)) {}

    // Returns whether this node founds the group or has it in its log. Others are opened later.
    [[nodiscard]] bool has_replica(GroupId group) const;
    // Returns, ascending, the sets of has_replica(), and those with a table in the
    // store, which a crash may have left unrecorded in the log.
    [[nodiscard]] std::vector<GroupId> sets_to_open(std::vector<GroupId> stored) const;

    // Opens a replica, and records in the log a new group or a snapshot that was installed just
    // before a crash. `applied` and `origin` are those of the group's durable state.
    tl::expected<RecoveredReplica, RecoveryError> open_replica(
        const replica::ReplicaOptions& options, Index applied, std::string_view origin);

private:
    [[nodiscard]] bool is_founder_of(GroupId group) const;

    const wal::Log& log_;
    raft::Configuration founding_voters_;
    std::uint32_t founding_set_count_;
    AppendDurably append_durably_;
};

}  // namespace causeway::node
