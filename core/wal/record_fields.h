// The descriptions (core/base/flat.h) of the log's records: docs/formats/wal.md. For core/wal and
// test/formats only.
#pragma once

#include <cstdint>

#include "core/base/flat.h"
#include "core/wal/format.h"

namespace causeway::wal {

struct Checksums {
    std::uint64_t record = 0;
    std::uint32_t header = 0;
};

// The kHeaderBytes in front of every payload.
void fields(auto& a, flat::Is<RecordHeader> auto& v, flat::Is<Checksums> auto& checksums) {
    a.fixed("checksum of bytes [8, 64 + length)", checksums.record);
    a.fixed("low half of the checksum of bytes [12, 64)", checksums.header);
    a.fixed("length of the payload", v.length);
    a.fixed("batch: rises with every batch, never used twice", v.batch);
    a.fixed("lsn: one more than the record before, across batches and segments", v.lsn);
    a.fixed("term", v.term);
    a.fixed("index", v.index);
    a.fixed("epoch: how often the group's log has been truncated", v.epoch);
    a.fixed("group", v.group);
    a.fixed("ordinal: position in the batch, from 0", v.ordinal);
    a.packed(flat::bits<0x7F>("kind", v.kind),
             flat::bits<0x80>("last record of its batch", v.last));
    a.fixed("flags of an entry, the caller's", v.flags);
    a.constant("reserved", std::uint16_t{0});
}

void fields(auto& a, flat::Is<SegmentHead> auto& v) {
    a.fixed("version (1)", v.version);
    a.fixed("segment number", v.seq);
    a.fixed("identity", v.log_id);
    a.fixed("block size", v.block_bytes);
}

// Payload of a kGroupHead record.
struct GroupHead {
    Index last;
};

void fields(auto& a, flat::Is<GroupHead> auto& v) { a.fixed("last index", v.last); }

}  // namespace causeway::wal
