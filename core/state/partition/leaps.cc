#include "core/state/partition/leaps.h"

#include <algorithm>

namespace causeway::state {
namespace {

constexpr std::uint64_t kOffsetsPerMs = 2'000;
constexpr SetMs kSavedMs = 1'000;  // An idle partition saves up no more than this.
// No batch costs this much time, so a greater debt comes from a wrong clock, and is forgiven.
constexpr SetMs kDebtMaxMs = 1'500;
constexpr SetMs kClocksDifferMs = 10'000;
// This bit of Partition::paid marks an owed leap. The other bits hold the restored state's time.
constexpr std::uint64_t kOwesLeap = std::uint64_t{1} << 63U;

// Returns up to when the partition's offsets are paid for, in units of one offset's time.
std::uint64_t paid_until(const Partition& partition, SetMs now) {
    const bool forgiven = partition.paid > (now + kDebtMaxMs) * kOffsetsPerMs;
    return forgiven ? now * kOffsetsPerMs
                    : std::max(partition.paid, (now - std::min(now, kSavedMs)) * kOffsetsPerMs);
}

}  // namespace

std::uint64_t offsets_within(SetMs from, SetMs until) {
    return (until - std::min(until, from) + kSavedMs + kDebtMaxMs + kClocksDifferMs) *
           kOffsetsPerMs;
}

bool exceeds_offset_rate(const Partition& partition, SetMs now) {
    return paid_until(partition, now) > now * kOffsetsPerMs;
}

void charge_offsets(Partition& partition, std::uint64_t count, SetMs now) {
    partition.paid = paid_until(partition, now) + count;
}

// A leap leaves no saved time. So a later restore of the same state leaps past all offsets that
// this one can have assigned meanwhile.
void plan_leap(Partition& partition, const LostTime& lost) {
    const SetMs from = owes_leap(partition) ? partition.paid - kOwesLeap : lost.from;
    if (!lost.until && !lost.offsets) {
        partition.paid = kOwesLeap + from;
        return;
    }
    const SetMs until = lost.until.value_or(from);
    std::vector<streaming::Leap>& leaps = partition.leaps;
    const streaming::Offset to =
        partition.next() + lost.offsets.value_or(offsets_within(from, until));
    if (partition.next() == partition.end) {
        if (leaps.size() == streaming::kLeapsMax) {
            leaps.erase(leaps.begin());
        }
        leaps.push_back({partition.end, to});
    }
    leaps.back().to = to;
    partition.paid = until * kOffsetsPerMs;
}

bool owes_leap(const Partition& partition) { return partition.paid >= kOwesLeap; }

// The leaps in `id` keep a campus that was promoted by force apart from one that still serves. The
// 51 bits that the number has last until the year 2248.
std::uint64_t next_producer(std::uint64_t last, std::uint64_t id, SetMs now) {
    constexpr std::uint64_t kProducersPerMs = 256;
    return std::max({last + 1, id, id - id % kFixedLeap + now * kProducersPerMs});
}

}  // namespace causeway::state
