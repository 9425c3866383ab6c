// The rows of streams (docs/formats/streams.md). They are written and read with put_row() and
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
    std::uint32_t count = 0;
    std::uint32_t last_delta = 0;
    bool produced = false;  // by a producer; false: by rules
    SetMs at = 0;
    std::uint64_t timestamp = 0;         // the highest timestamp of its records
    std::uint64_t timestamp_so_far = 0;  // the highest of this and all earlier batches
    std::uint64_t bytes_so_far = 0;      // of this and all earlier batches; 0: from below level 22
};

struct Partition : streaming::PartitionStatus {
    std::uint64_t storage = 0;  // the id in the keys of its rows
    std::uint64_t timestamp_so_far = 0;
    // The last offset and size of the oldest batch, if any. Scans begin there, past erased rows.
    streaming::Offset oldest_last = 0;
    std::uint32_t oldest_bytes = 0;
    SetMs swept_at = 0;       // when retention last found nothing more to erase
    bool is_deleted = false;  // its stream was deleted, and steps erase its rows
    bool moved = false;       // deleted here since another set has it; not in the totals
    std::uint64_t paid = 0;   // set time that its offsets have used up (leaps.h); from level 21 on
    std::uint64_t bytes_so_far = 0;  // as in the BatchRow of its last batch
    // The remaining members are kept only in memory.
    streaming::Offset unread_from = streaming::Unread::kNothing;
    std::uint64_t unread_bytes = 0;  // It may be an estimate, so apply decides nothing by it.
    std::uint64_t spare_bytes = 0;   // as entered in StreamBytes; apply only asks whether it is 0
    SetMs spare_since = 0;           // its key in StreamBytes::spare_
    SetMs due = 0;
    std::uint64_t ledger_bytes = 0;  // its bytes in the ledger
    bool changed = false;
};

struct ProducerRow {
    // The most batches that a Kafka producer has in flight for one partition.
    static constexpr std::size_t kBatchesMax = 5;
    struct Batch {
        std::uint32_t sequence = 0;
        std::uint32_t count = 0;
        streaming::Offset base = 0;
    };
    std::uint16_t epoch = 0;
    SetMs at = 0;
    absl::InlinedVector<Batch, kBatchesMax> batches;  // oldest first
    // These two are 0 until the first batch from level 21 on. The row may outlive its stream.
    streaming::Id stream = 0;
    std::uint64_t tenant = 0;  // a hash of the stream's tenant; 0: it has none
};

struct PendingRecordRow {
    std::string_view stream;
    streaming::MqttRecord record;
};

struct StreamTotalsRow : streaming::Totals {
    std::vector<std::uint32_t> full_sets;  // ascending; may include this set
    // The next two members are stored from level 22 on.
    std::uint64_t last_producer = 0;  // the newest producer id, without the set's number
    SetMs evicted_at = 0;             // when a low disk last caused an eviction
};

struct UnreadRow {
    streaming::Unread unread;
    SetMs due = 0;  // of the set's own row: when its readers are next looked at; 0: no need
};

// Calls take(key, row) for each row of the table. `key` reads the bytes after the table's letter.
// Returns false if a row is damaged.
template <typename Row>
bool load_table(Kv& kv, Table table, auto take) {
    bool ok = true;
    const std::string prefix = key_of(table);
    kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
        Row row{};
        ok = read_row(value, row);
        if (ok) {
            take(ByteReader(key.substr(1)), row);
        }
        return ok;
    });
    return ok;
}

}  // namespace causeway::state
