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
    std::uint64_t kept_bytes = 0;  // The log and the reserve take so much.
    std::uint64_t ways_bytes_max = kByDisk;
    std::uint32_t founding_sets = 1;
    // What the backlogs held when the free space ran short, and most of what was still free; 0: it
    // is not short. Queues, outboxes and streams make do with that, if it is less than the pool.
    std::uint64_t scarce_bytes = 0;
};

// What all backlogs of the node may hold together. The rest is left for retained messages, devices,
// the reserves of small users and the store's compactions.
[[nodiscard]] std::uint64_t pool_of(const DiskPlan& plan);

struct DiskAllowance : state::DiskBytes {
    // Up to this, the set's inboxes keep what they hold even if other kinds need the room.
    std::uint64_t inboxes_kept = 0;
    bool inboxes_yield = false;  // as StateLimits has it

    friend bool operator==(const DiskAllowance&, const DiskAllowance&) = default;
};

// What a set is allowed that has the disk to itself.
[[nodiscard]] DiskAllowance shares_of(const DiskPlan& plan);

struct SetOnDisk {
    state::DiskBytes used{};
    // The set is a mirror or a half of a split, so another set holds the same rows.
    bool copied = false;
    DiskAllowance allowed{};
};
using SetsOnDisk = std::map<GroupId, SetOnDisk>;

// What the sets hold together, with each byte in one kind. So `queues` is without `parked`, and
// `streams` without `spare`.
[[nodiscard]] state::DiskBytes backlogs_of(const SetsOnDisk& sets);
// The sum of what backlogs_of() has returned, without `spare`.
[[nodiscard]] std::uint64_t sum_of(const state::DiskBytes& backlogs);

// Effect: sets what each of the node's sets is allowed. Each kind in each set claims of the pool as
// an owner claims of a budget (fair_room()), and has a small part whatever the others hold.
void divide_disk(const DiskPlan& plan, SetsOnDisk& sets);

// Returns `wanted` with a number for each limit that is kByDisk, as it is to be logged at
// `wanted.level`. `logged` are the set's limits so far.
[[nodiscard]] StateLimits limits_by_disk(StateLimits wanted, const StateLimits& logged,
                                         const DiskPlan& plan, const SetOnDisk& set);

// Effect: resets the limits that `wanted.level` cannot log to the values that decoding gives them.
void reset_later_limits(StateLimits& wanted);

// The limits of a set that has the disk to itself, at the newest level.
[[nodiscard]] StateLimits highest_limits(StateLimits configured, const DiskPlan& plan);

}  // namespace causeway::node
