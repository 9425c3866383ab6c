// Computes when the batches of a partition expire, and how much its set must evict
// (docs/decisions/0082-stream-retention.md). These functions change nothing. Apply thread only.
#pragma once

#include <cstdint>

#include "core/state/partition/partitions.h"

namespace causeway::state {

inline constexpr SetMs kRetentionCheckIntervalMs = 1'000;

// Returns whether the partition's oldest batch has expired. Here and in next_retention_check_at(),
// `stream` is null while the definition is unknown.
[[nodiscard]] bool has_oldest_batch_expired(const Context& context,
                                            const streaming::Definition* stream,
                                            const Partition& partition);
// Returns when a step must next look at the partition; 0: never, unless something changes.
[[nodiscard]] SetMs next_retention_check_at(const Context& context,
                                            const streaming::Definition* stream,
                                            const Partition& partition);

// Returns when a step must next evict records; 0 if the streams are not near their limit.
[[nodiscard]] SetMs next_eviction_at(const Context& context, const StreamTotalsRow& totals);
// Returns how many bytes a step should evict. Precondition: next_eviction_at() is not 0.
[[nodiscard]] std::uint64_t bytes_to_evict(const Context& context, const StreamTotalsRow& totals);

// Returns the bytes of the batches that end at `from` or later. It is an estimate for batches from
// below level 22, and after a compaction.
[[nodiscard]] std::uint64_t bytes_from_offset(const Partitions& partitions,
                                              const Partition& partition, streaming::Offset from);

struct SettingsChange {
    const streaming::Settings& before;
    const streaming::Settings& after;
};
// Returns what the change would delete now, as streaming::TrySettings answers it. Batches are
// counted one by one while `budget` lasts, which falls. The rest is estimated.
[[nodiscard]] streaming::RecordCounts records_deleted_by_settings_change(
    const Context& context, const Partitions& partitions, const Partition& partition,
    SettingsChange change, std::uint32_t& budget);

}  // namespace causeway::state
