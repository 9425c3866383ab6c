#include "core/state/table/snapshot.h"

#include <optional>

#include "core/base/encoding.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/hash.h"
#include "core/state/table/chunk_fields.h"

namespace causeway::state {
namespace {

constexpr std::size_t kChecksumBytes = 8;

// Behind the checksum and the number; checksum, version, records and their order are checked.
struct Opened {
    std::uint64_t number = 0;
    std::optional<std::string_view> first;
    std::string_view last;
};

Result<Opened> open_chunk(std::string_view chunk) {
    ByteReader in(chunk);
    SnapshotChunkHeader head;
    const bool known = flat::read<flat::Refuse::kOutOfRange>(in, head);
    if (chunk.size() < kChecksumBytes || head.checksum != hash64(chunk.substr(kChecksumBytes))) {
        return fail("a damaged chunk");
    }
    if (!known) {
        return fail("a chunk of an unknown version");
    }
    Opened opened;
    opened.number = head.chunk_index;
    while (!in.at_end()) {
        SnapshotChunkRow record;
        if (!flat::read<flat::Refuse::kOutOfRange>(in, record) ||
            (opened.first && record.key <= opened.last)) {
            return fail("a malformed chunk");
        }
        opened.first = opened.first.value_or(record.key);
        opened.last = record.key;
    }
    return opened;
}

}  // namespace

ChunkWriter::ChunkWriter(std::string& out, std::uint64_t number, std::size_t bytes_max)
    : out_(out), bytes_max_(bytes_max) {
    out_.clear();
    flat::write(SnapshotChunkHeader{0, number}, out_);
    head_bytes_ = out_.size();
}

bool ChunkWriter::add(std::string_view key, std::string_view value) {
    const SnapshotChunkRow record{key, value};
    if (out_.size() > head_bytes_ && out_.size() + flat::size_of(record) > bytes_max_) {
        return false;
    }
    flat::write(record, out_);
    return true;
}

void ChunkWriter::seal() {
    std::string checksum;
    ByteWriter(checksum).u64(hash64(std::string_view(out_).substr(kChecksumBytes)));
    out_.replace(0, kChecksumBytes, checksum);
}

Result<std::uint64_t> check_chunk(std::string_view chunk) {
    return open_chunk(chunk).map([](const Opened& opened) { return opened.number; });
}

void visit_chunk(std::string_view chunk, ChunkSequence::Visitor visitor) {
    ByteReader in(chunk);
    SnapshotChunkHeader head;
    flat::read<flat::Refuse::kOutOfRange>(in, head);
    for (SnapshotChunkRow record; !in.at_end() && flat::read<flat::Refuse::kOutOfRange>(in, record);) {
        visitor(record.key, record.value);
    }
}

Result<> ChunkSequence::take(std::string_view chunk, Visitor visitor) {
    const auto opened = open_chunk(chunk);
    if (!opened) {
        return fail(opened.error().message);
    }
    if (opened->number != taken_ ||
        (opened->first && has_records_ && *opened->first <= last_key_)) {
        return fail("a chunk that does not follow the one before");
    }
    visit_chunk(chunk, visitor);
    if (opened->first) {
        has_records_ = true;
        last_key_ = opened->last;
    }
    ++taken_;
    return {};
}

}  // namespace causeway::state
