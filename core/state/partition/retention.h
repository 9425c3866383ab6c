// When the batches of a partition expire, and how much room its set must make
// (docs/decisions/0082-stream-retention.md). These functions change nothing. Apply thread only.
#pragma once

#include <cstdint>

#include "core/state/partition/partitions.h"

namespace causeway::state {

inline constexpr SetMs kSweepEveryMs = 1'000;

// In these two, `stream` is null while the definition is unknown.
// Whether the partition's oldest batch has expired.
[[nodiscard]] bool has_expired(const Context& context, const streaming::Definition* stream,
                               const Partition& partition);
// When a step must next look at the partition; 0: never, unless something changes.
[[nodiscard]] SetMs next_sweep(const Context& context, const streaming::Definition* stream,
                               const Partition& partition);

// When spare records must next give way in a step; 0: the set's streams are not near their limit.
[[nodiscard]] SetMs when_room_is_needed(const Context& context, const StreamTotalsRow& totals);
// How many bytes that step should free. Precondition: room is needed.
[[nodiscard]] std::uint64_t room_needed(const Context& context, const StreamTotalsRow& totals);

// The bytes of the batches that end at `from` or later. It is an estimate for batches from below
// level 22, and after a compaction.
[[nodiscard]] std::uint64_t bytes_from(const Partitions& partitions, const Partition& partition,
                                       streaming::Offset from);

struct SettingsChange {
    const streaming::Settings& before;
    const streaming::Settings& after;
};
// What the change would delete now, as streaming::TrySettings answers it. Batches are counted one
// by one while `budget` lasts, which falls. The rest is reckoned as bytes_from() does.
[[nodiscard]] streaming::RecordCounts deleted_by(const Context& context,
                                                 const Partitions& partitions,
                                                 const Partition& partition, SettingsChange change,
                                                 std::uint32_t& budget);

}  // namespace causeway::state
