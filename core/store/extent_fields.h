// The description (core/base/flat.h) of a row that points into a segment: docs/formats/segments.md.
// For core/store and test/formats only.
#pragma once

#include <cstdint>

#include "core/base/flat.h"

namespace causeway::store {

// Where the bytes of one batch lie.
struct Extent {
    std::uint64_t segment = 0;
    std::uint64_t offset = 0;
    std::uint32_t size = 0;
    std::uint64_t checksum = 0;

    [[nodiscard]] std::uint64_t end() const { return offset + size; }
};

void fields(auto& a, flat::Is<Extent> auto& v) {
    a.constant("form", std::uint8_t{1});
    a.varint("segment", v.segment);
    a.varint("offset", v.offset);
    a.varint("size", v.size);
    a.fixed("XXH3 of the bytes", v.checksum);
}

}  // namespace causeway::store
