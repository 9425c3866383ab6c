// The one place where a node's disk is divided (docs/decisions/0081-one-pool.md). All kinds of
// backlog in all sets of the node use one pool. The leader of a set logs what the others leave of
// it as the set's limits. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>

#include "core/message/command.h"
#include "core/state/table/disk_use.h"

namespace causeway::node {

// A configured limit with this value is filled in by limits_by_disk().
inline constexpr std::uint64_t kByDisk = 0;

struct DiskPlan {
    std::uint64_t disk_bytes = 0;  // The size of the file system, or 0 if that is unknown.
    std::uint64_t kept_bytes = 0;  // The log and the reserve take these bytes.
    std::uint64_t ways_bytes_max = kByDisk;
    // If free space is short, this is what the backlogs held then, plus most of the free space;
    // else 0. It limits queues, outboxes and streams, if it is less than the pool.
    std::uint64_t scarce_bytes = 0;
};

// Returns the bytes that all backlogs of the node may hold together. The rest is left for retained
// messages, devices, the reserves of small users and the store's compactions.
[[nodiscard]] std::uint64_t pool_bytes_of(const DiskPlan& plan);

struct DiskAllowance : state::DiskBytes {
    // The set's inboxes keep up to these bytes even if other backlogs need the capacity.
    std::uint64_t inboxes_kept = 0;
    bool inboxes_yield = false;  // as StateLimits has it

    friend bool operator==(const DiskAllowance&, const DiskAllowance&) = default;
};

// Returns the allowance of a set that has the disk to itself.
[[nodiscard]] DiskAllowance allowance_of_sole_set(const DiskPlan& plan);

struct SetOnDisk {
    state::DiskBytes used{};
    // The set is a mirror or a half of a split, so another set holds the same rows.
    bool copied = false;
    DiskAllowance allowed{};
};
using SetsOnDisk = std::map<GroupId, SetOnDisk>;

// Returns the backlogs of all sets, with each byte in one kind. So `queues` is without `parked`,
// and `streams` without `spare`.
[[nodiscard]] state::DiskBytes backlogs_of(const SetsOnDisk& sets);
// Returns the sum of all kinds of backlog, without `spare`.
[[nodiscard]] std::uint64_t sum_of(const state::DiskBytes& backlogs);

// Sets the allowance of each set. Each kind of backlog in each set gets a fair share of the pool,
// as an owner does of a budget, and has a small part whatever the others hold.
void divide_disk(const DiskPlan& plan, SetsOnDisk& sets);

// Returns `wanted` with a number for each limit that is kByDisk. `logged` are the set's limits so
// far.
[[nodiscard]] StateLimits limits_by_disk(StateLimits wanted, const StateLimits& logged,
                                         const SetOnDisk& set);

// Resets the limits that `wanted.level` cannot log to the values that decoding gives them.
void reset_later_limits(StateLimits& wanted);

// Returns the limits of a set that has the disk to itself, at the newest level.
[[nodiscard]] StateLimits highest_limits(StateLimits configured, const DiskPlan& plan);

}  // namespace causeway::node
