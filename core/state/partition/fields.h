// The descriptions (core/base/flat.h) of the rows in model.h. For model.cc and test/formats only.
#pragma once

#include <type_traits>

#include "core/state/partition/model.h"
#include "core/streaming/fields.h"

namespace causeway::state {

void fields(auto& a, flat::Is<BatchRow> auto& v) {
    a.varint("bytes", v.bytes);
    a.varint("records", v.record_count);
    a.varint("last offset minus base offset", v.last_offset_delta);
    a.boolean("of a producer", v.is_appended_by_app);
    a.varint("appended at", v.appended_at);
    a.varint("highest timestamp", v.max_timestamp);
    a.varint("highest timestamp so far", v.max_timestamp_so_far);
    a.trailing("it was appended at level 22 or later", v.cumulative_bytes != 0,
               [&] { a.varint("bytes so far", v.cumulative_bytes); });
}

template <flat::Is<Partition> Row>
void fields(auto& a, Row& v) {
    using Status = streaming::PartitionStatus;
    fields(a, static_cast<std::conditional_t<std::is_const_v<Row>, const Status&, Status&>>(v));
    a.varint("storage", v.storage_id);
    a.varint("highest timestamp so far", v.max_timestamp_so_far);
    a.varint("last offset of the oldest batch", v.oldest_batch_last_offset);
    a.varint("its bytes", v.oldest_batch_bytes);
    a.varint("swept at", v.retention_checked_at);
    a.boolean("its stream was deleted", v.is_deleted);
    const bool more =
        v.offset_allowance_used_until != 0 || !v.leaps.empty() || v.cumulative_bytes != 0;
    a.trailing("it has moved, or more follows", v.is_moved_to_other_set || more, [&] {
        a.boolean("a split gave it to another set", v.is_moved_to_other_set);
        a.trailing("either is set, from level 15", more, [&] {
            a.varint(
                "its offsets are paid until, in 0.5 µs of set time; or 2⁶³ and the set time from "
                "which it owes a leap",
                v.offset_allowance_used_until);
            a.list("leaps", v.leaps, streaming::kLeapsMax);
            a.trailing("it has grown at level 22 or later", v.cumulative_bytes != 0,
                       [&] { a.varint("bytes so far", v.cumulative_bytes); });
        });
    });
}

void fields(auto& a, flat::Is<ProducerRow::Batch> auto& v) {
    a.varint("first sequence", v.base_sequence);
    a.varint("records", v.record_count);
    a.varint("base offset", v.base_offset);
}

void fields(auto& a, flat::Is<ProducerRow> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("last append at", v.last_append_at);
    a.list("batches", v.batches, ProducerRow::kBatchesMax);
    a.check("at least one", !v.batches.empty());
    a.trailing("it is known, from level 17", v.stream != 0, [&] {
        a.varint("stream id", v.stream);
        a.fixed("XXH3 of the stream's owner (0: none)", v.tenant_hash);
    });
}

void fields(auto& a, flat::Is<UndefinedStreamRecordRow> auto& v) {
    a.string("stream", v.stream);
    a.string("key", v.record.key);
    a.string("topic", v.record.topic);
    a.string("client id", v.record.client_id);
    a.string("body", v.record.body);
    a.varint("made at", v.record.at);
}

void fields(auto& a, flat::Is<StreamTotalsRow> auto& v) {
    fields(a, v.records);
    a.varint("made", v.made);
    a.varint("arrived", v.arrived);
    a.varint("routed", v.routed);
    a.varint("forwarded", v.forwarded);
    a.varint("waiting", v.waiting);
    a.varint("dropped", v.dropped);
    a.list("sets that are full", v.sets_refusing_records, flat::kAnyCount);
    const bool more = v.last_producer_id_number != 0 || v.last_low_disk_eviction_at != 0;
    a.trailing("some have moved, or more follows", v.moved != 0 || more, [&] {
        a.varint("moved", v.moved);
        a.trailing("either is set, from level 22", more, [&] {
            a.varint("newest producer id ÷ 4,096", v.last_producer_id_number);
            a.varint("records last gave way on a low disk at", v.last_low_disk_eviction_at);
        });
    });
}

void fields(auto& a, flat::Is<UnreadOffsetsRow> auto& v) {
    fields(a, v.unread);
    a.varint("due (0: never)", v.send_reader_progress_at);
}

}  // namespace causeway::state
