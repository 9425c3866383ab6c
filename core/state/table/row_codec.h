// The functions of RowCodec, for the source files that instantiate it for their rows.
#pragma once

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/state/table/rows.h"

namespace causeway::state {

template <typename Row>
void RowCodec<Row>::write(const Row& row, std::string& out) {
    flat::Append sink(out);
    flat::Writer writer(sink);
    flat::element(writer, row);
}

template <typename Row>
bool RowCodec<Row>::read(ByteReader& in, Row& row) {
    flat::Reader<flat::Refuse::kNothingMore> reader(in);
    flat::element(reader, row);
    return !in.failed();
}

}  // namespace causeway::state
