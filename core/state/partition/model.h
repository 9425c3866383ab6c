// Declares the rows of streams (docs/formats/streams.md). Write and read them with put_row() and
// read_row(). Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/container/inlined_vector.h>

#include "core/state/queue/model.h"
#include "core/state/table/tables.h"
#include "core/streaming/model.h"
#include "core/streaming/mqtt_record.h"

namespace causeway::state {

// Describes a batch, so that retention, fetches and the search by time need not read it.
struct BatchRow {
    std::uint32_t bytes = 0;
    std::uint32_t record_count = 0;
    std::uint32_t last_offset_delta = 0;
    bool is_appended_by_app = false;  // Otherwise rules have made the batch.
    SetMs appended_at = 0;
    std::uint64_t max_timestamp = 0;
    std::uint64_t max_timestamp_so_far = 0;  // It includes all earlier batches.
    std::uint64_t cumulative_bytes = 0;      // It includes all earlier batches; 0 below level 22.
};

struct Partition : streaming::PartitionStatus {
    std::uint64_t storage_id = 0;  // It is part of the keys of the partition's rows.
    std::uint64_t max_timestamp_so_far = 0;
    // Scans begin at the oldest batch, so that they skip erased rows.
    streaming::Offset oldest_batch_last_offset = 0;
    std::uint32_t oldest_batch_bytes = 0;
    SetMs retention_checked_at = 0;      // Retention last found nothing more to erase then.
    bool is_deleted = false;             // Its stream was deleted, and steps erase its rows.
    bool is_moved_to_other_set = false;  // It is deleted here, and is not in the totals.
    std::uint64_t offset_allowance_used_until = 0;  // leaps.h explains this limit.
    std::uint64_t cumulative_bytes = 0;             // It equals that of its last batch.
    // The remaining fields are kept only in memory.
    streaming::Offset first_unread_offset = streaming::Unread::kNothing;
    std::uint64_t unread_bytes = 0;       // It may be an estimate, so apply decides nothing by it.
    std::uint64_t evictable_bytes = 0;    // Apply depends only on whether it is 0.
    SetMs oldest_evictable_batch_at = 0;  // StreamDiskUsage orders the partitions by it.
    SetMs retention_due_at = 0;
    std::uint64_t ledger_bytes = 0;  // The ledger counts this many bytes for it.
    bool has_unwritten_row = false;
};

struct ProducerRow {
    // The most batches that a Kafka producer has in flight for one partition.
    static constexpr std::size_t kBatchesMax = 5;
    struct Batch {
        std::uint32_t base_sequence = 0;
        std::uint32_t record_count = 0;
        streaming::Offset base_offset = 0;
    };
    std::uint16_t epoch = 0;
    SetMs last_append_at = 0;
    absl::InlinedVector<Batch, kBatchesMax> batches;  // oldest first
    // These two are 0 until the first batch from level 21 on. The row may outlive its stream.
    streaming::Id stream = 0;
    std::uint64_t tenant_hash = 0;  // It is 0 if the stream has no tenant.
};

struct UndefinedStreamRecordRow {
    std::string_view stream;
    streaming::MqttRecord record;
};

struct StreamTotalsRow : streaming::Totals {
    std::vector<std::uint32_t> sets_refusing_records;  // It ascends, and may include this set.
    // The next two fields are stored from level 22 on.
    std::uint64_t last_producer_id_number = 0;  // It is the newest id without the set's number.
    SetMs last_low_disk_eviction_at = 0;
};

struct UnreadOffsetsRow {
    streaming::Unread unread;
    // Only this set's own row has it; 0: no progress is to be sent.
    SetMs send_reader_progress_at = 0;
};

// Calls take(key, row) for each row of the table. `key` reads the bytes after the table's letter.
// Returns false if a row is damaged.
template <typename Row>
bool load_table_rows(Kv& kv, Table table, auto take) {
    return load_rows_with_prefix(kv, key_of(table), [&](auto key, auto value) {
        Row row{};
        const bool ok = read_row(value, row);
        if (ok) {
            take(ByteReader(key.substr(1)), row);
        }
        return ok;
    });
}

}  // namespace causeway::state
