// The one place where a node's disk is divided (docs/decisions/0081-one-pool.md). All kinds of
// backlog in all sets of the node use one pool. The leader of a set logs what the others leave of
// it as the set's limits. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>

#include "core/message/command.h"
#include "core/state/table/disk_use.h"

namespace causeway::node {

// A configured limit with this value is filled in by fill_in_limits_from_disk_share().
inline constexpr std::uint64_t kLimitFromDiskSize = 0;

struct NodeDiskBudget {
    std::uint64_t disk_bytes = 0;  // The size of the file system, or 0 if that is unknown.
    std::uint64_t log_and_reserve_bytes = 0;
    std::uint64_t peer_channel_bytes_max = kLimitFromDiskSize;
    // If free space is short, this is what the backlogs held then, plus most of the free space;
    // else 0. It limits queues, outboxes and streams, if it is less than the pool.
    std::uint64_t scarce_disk_backlog_bytes_max = 0;
};

// Returns the bytes that all backlogs of the node may hold together. The rest is left for retained
// messages, devices, the reserves of small users and the store's compactions.
[[nodiscard]] std::uint64_t pool_bytes_of(const NodeDiskBudget& plan);

struct DiskAllowance : state::DiskBytes {
    // The set's inboxes keep up to these bytes even if other backlogs need the capacity.
    std::uint64_t inbox_bytes_protected = 0;
    bool inboxes_evict = false;

    friend bool operator==(const DiskAllowance&, const DiskAllowance&) = default;
};

[[nodiscard]] DiskAllowance allowance_of_sole_set(const NodeDiskBudget& plan);

struct SetDiskUsage {
    state::DiskBytes used{};
    // The set is a mirror or a half of a split, so another set holds the same rows.
    bool duplicates_other_set = false;
    DiskAllowance allowed{};
};
using DiskUsageBySet = std::map<GroupId, SetDiskUsage>;

// Returns the backlogs of all sets, with each byte in one kind. So `queues` is without `parked`,
// and `streams` without `deletable_stream_bytes`.
[[nodiscard]] state::DiskBytes total_backlogs_by_kind(const DiskUsageBySet& sets);
// Returns the sum of all kinds of backlog, without the stream records that may be deleted.
[[nodiscard]] std::uint64_t total_backlog_bytes(const state::DiskBytes& backlogs);

// Sets the allowance of each set. Each kind of backlog in each set gets a fair share of the pool,
// as an owner does of a budget, and has a small part whatever the others hold.
void divide_disk(const NodeDiskBudget& plan, DiskUsageBySet& sets);

// Returns `wanted` with a number for each limit that is kLimitFromDiskSize. `logged` are the set's
// limits so far.
[[nodiscard]] StateLimits fill_in_limits_from_disk_share(StateLimits wanted,
                                                         const StateLimits& logged,
                                                         const SetDiskUsage& set);

// Resets the limits that `wanted.level` cannot log to the values that decoding gives them.
void reset_limits_unknown_to_level(StateLimits& wanted);

// Returns the limits of a set that has the disk to itself, at the newest level.
[[nodiscard]] StateLimits limits_of_sole_set(StateLimits configured, const NodeDiskBudget& plan);

}  // namespace causeway::node
