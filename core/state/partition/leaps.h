// Computes how far a partition's offsets leap when its hub is restored (promise 10,
// docs/decisions/0068-leaps.md). Each offset costs set time, and a partition that has spent more
// time than has passed is in debt and takes no producer's batch. So a copy of the partition and the
// time since then bound the offsets that the lost hub can have assigned. From level 21 on. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/state/partition/model.h"

namespace causeway::state {

// Below level 21, a restore adds this at once to each partition's end offset and to a set's ids.
inline constexpr std::uint64_t kRestoreOffsetLeapBelowLevel21 = 1'000'000'000'000;

struct PeriodLostByRestore {
    SetMs from = 0;  // The restored state is of this time.
    // The lost hub assigns no offset after this time. Nothing: use the set's next time stamp.
    std::optional<SetMs> until{};
    std::optional<std::uint64_t> operator_chosen_offset_leap{};  // If it is set, none is computed.
};

[[nodiscard]] std::uint64_t most_offsets_assigned_between(SetMs from, SetMs until);
[[nodiscard]] bool exceeds_offset_rate(const Partition& partition, SetMs now);
void charge_offsets_to_rate(Partition& partition, std::uint64_t count, SetMs now);
// Gives the partition's next record an offset that was not assigned during `lost`. If the end of
// that period is needed but unknown, the partition owes its leap until the next call.
void plan_offset_leap(Partition& partition, const PeriodLostByRestore& lost);
[[nodiscard]] bool owes_offset_leap(const Partition& partition);

// Returns the number in a set's next producer id, from level 22 on. `last` is the one before, and
// `id` a new id of the set. The number keeps up with the time, so a restored hub begins above all
// that the lost one, or an earlier restore, has given.
[[nodiscard]] std::uint64_t next_producer_number(std::uint64_t last, std::uint64_t id, SetMs now);

}  // namespace causeway::state
