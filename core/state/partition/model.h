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

// What retention, fetches and the search by time know of a batch without reading it.
struct BatchRow {
    std::uint32_t bytes = 0;
    std::uint32_t count = 0;
    std::uint32_t last_delta = 0;
    bool produced = false;  // by a producer; false: by rules
    SetMs at = 0;
    std::uint64_t timestamp = 0;         // the highest of its records
    std::uint64_t timestamp_so_far = 0;  // the highest of this and all earlier batches
    std::uint64_t bytes_so_far = 0;      // of this and all earlier batches; 0: from below level 22
};

struct Partition : streaming::PartitionStatus {
    std::uint64_t storage = 0;  // in the keys of its rows
    std::uint64_t timestamp_so_far = 0;
    // The last offset and size of the oldest batch, if any. Scans begin there, past erased rows.
    streaming::Offset oldest_last = 0;
    std::uint32_t oldest_bytes = 0;
    SetMs swept_at = 0;      // when retention last found nothing more to erase
    bool doomed = false;     // its stream was deleted, and steps erase its rows
    bool moved = false;      // doomed because another set has it; counts in no totals here
    std::uint64_t paid = 0;  // set time that its offsets have used up (leaps.h); from level 15 on
    std::uint64_t bytes_so_far = 0;  // that of its last batch
    // In memory only.
    streaming::Offset unread_from = streaming::Unread::kNothing;
    std::uint64_t unread_bytes = 0;  // It may be an estimate, so apply decides nothing by it.
    std::uint64_t spare_bytes = 0;   // as entered in StreamBytes; apply only asks whether it is 0
    SetMs spare_since = 0;           // its place there
    SetMs due = 0;
    std::uint64_t entered = 0;  // its bytes in the ledger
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
    // Both are 0 until its first batch from level 17 on. The row outlives the stream's definition.
    streaming::Id stream = 0;
    std::uint64_t owner = 0;  // a hash of the stream's owner; 0: it has none
};

struct UnplacedRow {
    std::string_view stream;
    streaming::MqttRecord record;
};

struct StreamTotalsRow : streaming::Totals {
    std::vector<std::uint32_t> full_sets;  // ascending; may include this set
    // From level 22 on.
    std::uint64_t last_producer = 0;  // the newest producer id, without the set's number
    SetMs gave_way_at = 0;            // when records last gave way on a low disk
};

struct UnreadRow {
    streaming::Unread unread;
    SetMs due = 0;  // of the set's own row: when its readers are next looked at; 0: no need
};

// Effect: calls take(key, row) for each row of the table. `key` reads the bytes after the table's
// letter. False: a row is damaged.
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
