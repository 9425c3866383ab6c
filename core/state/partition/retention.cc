#include "core/state/partition/retention.h"

#include <algorithm>

namespace causeway::state {
namespace {

constexpr SetMs kDueNow = 1;
// Kafka's clients say "for ever" with the largest number, which no timer could hold.
constexpr SetMs kRetentionMsMax = 1ULL << 42;
// Steps evict once the streams are within a 32nd of their limit, and free twice that margin.
constexpr std::uint64_t kHeadroomParts = 32;
// A low disk does not say how much it lacks, and the store frees space late. So at most this many
// bytes are evicted in a second.
constexpr std::uint64_t kLowDiskBytes = 16U << 20;

// What retention needs to know of a batch.
struct AgingBatch {
    SetMs at = 0;
    std::uint64_t bytes_of_later_batches = 0;
    bool unread = false;
};

// Returns when the batch may be erased; 0: never, unless something changes. As in Kafka, retention
// by size leaves at least that size.
SetMs expiry_of_batch(const Context& context, const streaming::Settings& settings,
                      AgingBatch batch) {
    if (!settings.deletes) {
        return 0;
    }
    if (settings.retention_bytes && batch.bytes_of_later_batches >= *settings.retention_bytes) {
        return kDueNow;
    }
    const SetMs retention_ms = settings.retention_ms.value_or(kRetentionMsMax);
    if (has_written_age(settings) || context.below_level_22()) {
        return retention_ms < kRetentionMsMax
                   ? context.calendar().end_of(batch.at, batch.at + retention_ms)
                   : 0;
    }
    return settings.compacts || batch.unread
               ? 0
               : batch.at + retention_ms + context.downtime_since(batch.at);
}

SetMs expiry_of_oldest(const Context& context, const streaming::Definition* stream,
                       const Partition& partition) {
    if (partition.counts.bytes == 0 || stream == nullptr) {
        return 0;
    }
    return expiry_of_batch(
        context, stream->settings,
        {partition.oldest_at, partition.counts.bytes - partition.oldest_batch_bytes,
         partition.oldest_batch_last_offset >= partition.first_unread_offset});
}

bool is_past(const Context& context, SetMs at) { return at != 0 && at <= context.now(); }

std::uint64_t bytes_of_later_batches(const Partition& partition, streaming::Offset last,
                                     const BatchRow& row) {
    const streaming::RecordCounts& held = partition.counts;
    const std::uint64_t bytes =
        row.cumulative_bytes != 0
            ? partition.cumulative_bytes - row.cumulative_bytes
            : held.bytes / std::max<std::uint64_t>(held.retained, 1) * lag_of(partition, last + 1);
    return std::min(bytes, held.bytes - row.bytes);
}

// Returns the first offset from `low` on whose batch does not expire under the settings.
streaming::Offset first_retained_offset(const Context& context, const Partitions& partitions,
                                        const Partition& partition,
                                        const streaming::Settings& settings,
                                        streaming::Offset low) {
    for (streaming::Offset high = partition.end; low < high;) {
        const streaming::Offset middle = low + (high - low) / 2;
        partitions.scan_batches(
            partition, middle, [&](streaming::Offset last, const BatchRow& row) {
                const AgingBatch batch{row.appended_at,
                                       bytes_of_later_batches(partition, last, row),
                                       last >= partition.first_unread_offset};
                low = is_past(context, expiry_of_batch(context, settings, batch)) ? last + 1 : low;
                return false;
            });
        high = low > middle ? high : middle;
    }
    return low;
}

}  // namespace

bool has_oldest_batch_expired(const Context& context, const streaming::Definition* stream,
                              const Partition& partition) {
    return is_past(context, expiry_of_oldest(context, stream, partition));
}

SetMs next_retention_check_at(const Context& context, const streaming::Definition* stream,
                              const Partition& partition) {
    if (partition.is_deleted ||
        (partition.counts.bytes != 0 && partition.oldest_batch_last_offset < partition.start)) {
        return kDueNow;
    }
    // Retention checks are rounded to whole seconds, so that one step serves many batches and
    // partitions.
    const SetMs due = expiry_of_oldest(context, stream, partition);
    return due == 0
               ? 0
               : (std::max(due, partition.retention_checked_at) / kRetentionCheckIntervalMs + 1) *
                     kRetentionCheckIntervalMs;
}

SetMs next_eviction_at(const Context& context, const StreamTotalsRow& totals) {
    const std::uint64_t limit = context.meta.limits.streams_bytes_max;
    if (totals.records.bytes <= limit - limit / kHeadroomParts) {
        return 0;
    }
    return context.meta.limits.disk_low
               ? totals.last_low_disk_eviction_at + kRetentionCheckIntervalMs
               : kDueNow;
}

std::uint64_t bytes_to_evict(const Context& context, const StreamTotalsRow& totals) {
    const std::uint64_t limit = context.meta.limits.streams_bytes_max;
    const std::uint64_t bytes = totals.records.bytes - (limit - 2 * (limit / kHeadroomParts));
    return context.meta.limits.disk_low ? std::min(bytes, kLowDiskBytes) : bytes;
}

std::uint64_t bytes_from_offset(const Partitions& partitions, const Partition& partition,
                                streaming::Offset from) {
    if (from <= partition.oldest_batch_last_offset) {
        return partition.counts.bytes;
    }
    std::uint64_t bytes = 0;
    partitions.scan_batches(partition, from, [&](streaming::Offset last, const BatchRow& row) {
        bytes = row.bytes + bytes_of_later_batches(partition, last, row);
        return false;
    });
    return bytes;
}

streaming::RecordCounts records_deleted_by_settings_change(const Context& context,
                                                           const Partitions& partitions,
                                                           const Partition& partition,
                                                           SettingsChange change,
                                                           std::uint32_t& budget) {
    streaming::RecordCounts gone;
    streaming::RecordCounts left = partition.counts;
    streaming::Offset uncounted = partition.end;
    partitions.scan_batches(partition, 0, [&](streaming::Offset last, const BatchRow& row) {
        const AgingBatch batch{row.appended_at, left.bytes - row.bytes,
                               last >= partition.first_unread_offset};
        const bool truncated = last < partition.start;
        if (!truncated && !is_past(context, expiry_of_batch(context, change.after, batch))) {
            return false;
        }
        left.retained -= row.record_count;
        left.bytes -= row.bytes;
        if (!truncated && !is_past(context, expiry_of_batch(context, change.before, batch))) {
            gone.expired += row.record_count;
            gone.bytes += row.bytes;
        }
        budget -= std::min(budget, 1U);
        uncounted = budget == 0 ? last + 1 : uncounted;
        return budget != 0;
    });
    if (uncounted < partition.end) {
        const auto from =
            first_retained_offset(context, partitions, partition, change.before, uncounted);
        const auto to = first_retained_offset(context, partitions, partition, change.after, from);
        const std::uint64_t bytes = bytes_from_offset(partitions, partition, from);
        gone.expired += std::min(lag_of(partition, from) - lag_of(partition, to), left.retained);
        gone.bytes += bytes - std::min(bytes, bytes_from_offset(partitions, partition, to));
    }
    if (change.after.compacts && !change.before.compacts && partition.counts.retained > 1) {
        gone.compacted =
            partition.counts.retained - std::min(partition.counts.retained, gone.expired);
        gone.bytes = partition.counts.bytes;
    }
    return gone;
}

}  // namespace causeway::state
