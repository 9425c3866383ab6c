// The one place where a node's disk is divided (docs/decisions/0063-shares-of-the-disk.md). Each
// kind of data has a share, which all sets of the node use together. The leader of a set logs what
// the other sets leave of it as the set's limit. Pure; any thread.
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
    std::uint64_t kept_bytes = 0;  // The log and the reserve take so much.
    std::uint64_t ways_bytes_max = kByDisk;
    std::uint32_t founding_sets = 1;
    bool scarce = false;  // as DiskWatch has it
};

// Returns the share of each kind, for all sets of the node together.
[[nodiscard]] state::DiskBytes shares_of(const DiskPlan& plan);

struct SetOnDisk {
    state::DiskBytes used{};
    // The set is a mirror or a half of a split, so another set holds the same rows.
    bool copied = false;
    state::DiskBytes allowed{};
};
using SetsOnDisk = std::map<GroupId, SetOnDisk>;

// Effect: sets what each of the node's sets is allowed. A quarter of each share is kept for the
// sets in equal parts, and the rest goes to whichever uses it first.
void divide_disk(const DiskPlan& plan, SetsOnDisk& sets);

// Returns `wanted` with a number for each limit that is kByDisk, as it is to be logged at
// `wanted.level`. `logged` are the set's limits so far.
[[nodiscard]] StateLimits limits_by_disk(StateLimits wanted, const StateLimits& logged,
                                         const DiskPlan& plan, const SetOnDisk& set);

// Queues have no share, so that they can use all that is left. When the disk runs short, what they
// hold by then becomes their limit, unless it is too little to be the cause.
[[nodiscard]] std::uint64_t limit_of_scarce_queues(const StateLimits& logged, const SetOnDisk& set);

// Effect: resets the limits that `wanted.level` cannot log to the values that decoding gives them.
void reset_later_limits(StateLimits& wanted);

// The limits of a set that has the disk to itself, at the newest level.
[[nodiscard]] StateLimits highest_limits(StateLimits configured, const DiskPlan& plan);

}  // namespace causeway::node
