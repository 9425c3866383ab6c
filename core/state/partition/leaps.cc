#include "core/state/partition/leaps.h"

#include <algorithm>

namespace causeway::state {
namespace {

constexpr std::uint64_t kOffsetsPerMs = 2'000;
constexpr SetMs kIdleOffsetCreditMsMax = 1'000;  // An idle partition earns at most this credit.
// No batch costs this much time, so a greater debt comes from a wrong clock, and is forgiven.
constexpr SetMs kDebtMaxMs = 1'500;
constexpr SetMs kClocksDifferMs = 10'000;
// In offset_allowance_used_until, this bit marks an owed leap. The others hold the restored
// state's time.
constexpr std::uint64_t kOwesLeap = std::uint64_t{1} << 63U;

// Returns up to when the partition's offsets are paid for, in units of one offset's time.
std::uint64_t paid_until(const Partition& partition, SetMs now) {
    const bool forgiven =
        partition.offset_allowance_used_until > (now + kDebtMaxMs) * kOffsetsPerMs;
    return forgiven ? now * kOffsetsPerMs
                    : std::max(partition.offset_allowance_used_until,
                               (now - std::min(now, kIdleOffsetCreditMsMax)) * kOffsetsPerMs);
}

}  // namespace

std::uint64_t most_offsets_assigned_between(SetMs from, SetMs until) {
    return (until - std::min(until, from) + kIdleOffsetCreditMsMax + kDebtMaxMs + kClocksDifferMs) *
           kOffsetsPerMs;
}

bool exceeds_offset_rate(const Partition& partition, SetMs now) {
    return paid_until(partition, now) > now * kOffsetsPerMs;
}

void charge_offsets_to_rate(Partition& partition, std::uint64_t count, SetMs now) {
    partition.offset_allowance_used_until = paid_until(partition, now) + count;
}

// A leap uses up the partition's credit of time. So a later restore of the same state leaps past
// all offsets that this restored hub can have assigned meanwhile.
void plan_offset_leap(Partition& partition, const PeriodLostByRestore& lost) {
    const SetMs from =
        owes_offset_leap(partition) ? partition.offset_allowance_used_until - kOwesLeap : lost.from;
    if (!lost.until && !lost.operator_chosen_offset_leap) {
        partition.offset_allowance_used_until = kOwesLeap + from;
        return;
    }
    const SetMs until = lost.until.value_or(from);
    std::vector<streaming::Leap>& leaps = partition.leaps;
    const streaming::Offset to = partition.next() + lost.operator_chosen_offset_leap.value_or(
                                                        most_offsets_assigned_between(from, until));
    if (partition.next() == partition.end) {
        if (leaps.size() == streaming::kLeapsMax) {
            leaps.erase(leaps.begin());
        }
        leaps.push_back({partition.end, to});
    }
    leaps.back().to = to;
    partition.offset_allowance_used_until = until * kOffsetsPerMs;
}

bool owes_offset_leap(const Partition& partition) {
    return partition.offset_allowance_used_until >= kOwesLeap;
}

// The leaps in `id` keep a campus that was promoted by force apart from one that still serves. The
// 51 bits that the number has last until the year 2248.
std::uint64_t next_producer_number(std::uint64_t last, std::uint64_t id, SetMs now) {
    constexpr std::uint64_t kProducersPerMs = 256;
    return std::max(
        {last + 1, id, id - id % kRestoreOffsetLeapBelowLevel21 + now * kProducersPerMs});
}

}  // namespace causeway::state
