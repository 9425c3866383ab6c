// How far a partition leaps when its hub goes back to an earlier state (promise 10, and
// docs/decisions/0068-leaps.md). A partition pays for each offset with set time, and takes no batch
// of a producer while it is in debt. So a copy of it, and the time that has passed since, bound the
// offsets that the lost hub can have given. From level 15 on. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/state/partition/model.h"

namespace causeway::state {

// Below level 15, a restore adds this to every end at once. It adds as much to a set's ids.
inline constexpr std::uint64_t kFixedLeap = 1'000'000'000'000;

// What is known of the time whose records are lost.
struct LostTime {
    SetMs from = 0;  // the time of the state that was kept
    // The lost hub gives no offset later than this. Nothing: the set's next time stamp will say.
    std::optional<SetMs> until{};
    std::optional<std::uint64_t> offsets{};  // the operator's leap, in the place of the bound
};

// The most offsets that a partition can have given in so much time.
[[nodiscard]] std::uint64_t offsets_within(SetMs from, SetMs until);
[[nodiscard]] bool is_in_debt(const Partition& partition, SetMs now);
void pay_offsets(Partition& partition, std::uint64_t count, SetMs now);
// Effect: the partition's next record gets an offset that was not given in that time. If the end of
// that time is needed and not known, the partition owes its leap until this is called again.
void plan_leap(Partition& partition, const LostTime& lost);
[[nodiscard]] bool owes_leap(const Partition& partition);

}  // namespace causeway::state
