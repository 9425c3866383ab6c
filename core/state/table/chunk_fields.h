// The descriptions (core/base/flat.h) of a snapshot's chunk: docs/formats/snapshot.md. For
// snapshot.cc and test/formats only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/flat.h"

namespace causeway::state {

struct SnapshotChunkHeader {
    std::uint64_t checksum = 0;
    std::uint64_t chunk_index = 0;
};

void fields(auto& a, flat::Is<SnapshotChunkHeader> auto& v) {
    a.fixed("XXH3-64 of all of the chunk behind this field", v.checksum);
    a.constant("version", std::uint8_t{1});
    a.varint("number of the chunk", v.chunk_index);
}

struct SnapshotChunkRow {
    std::string_view key;
    std::string_view value;
};

void fields(auto& a, flat::Is<SnapshotChunkRow> auto& v) {
    a.string("key", v.key);
    a.string("value", v.value);
}

}  // namespace causeway::state
