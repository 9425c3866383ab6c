#include "core/wal/format.h"

#include <charconv>
#include <cstdio>
#include <utility>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/hash.h"
#include "core/wal/record_fields.h"

namespace causeway::wal {
namespace {

constexpr std::size_t kBufferAlign = 4096;
// Each checksum covers what is behind it, so they are filled in last.
constexpr std::size_t kHeaderCheckAt = 8;
constexpr std::size_t kLengthAt = 12;

template <typename T>
void store(char* at, T value) {
    std::memcpy(at, &value, sizeof(T));
}

// A header has one size, so where these are inlined (gnu::flatten) only loads and stores are left.
void store_header(char* record, const RecordHeader& header) {
    const Checksums later;
    flat::Overwrite sink{record};
    flat::Writer writer(sink);
    fields(writer, header, later);
}
bool load_header(const char* record, RecordHeader& header, Checksums& checksums) {
    ByteReader in({record, kHeaderBytes});
    flat::Reader<flat::Refuse::kOutOfRange> reader(in);
    fields(reader, header, checksums);
    return in.done();
}

// Recovery asks this of every 8 bytes behind the log's end, so it looks at two bytes
// before anything is decoded.
bool may_be_header(std::string_view bytes) {
    constexpr std::size_t kKindAt = 60;
    if (bytes.size() < kHeaderBytes) {
        return false;
    }
    const int kind = bytes[kKindAt] & 0x7F;
    return kind != 0 && kind <= kKindMax && bytes[kHeaderBytes - 1] == 0;
}

// A segment's first record must be readable without knowing whose log it is: it says so.
std::uint64_t seed_of(const RecordHeader& header, std::uint64_t log_id) {
    return header.kind == Kind::kSegment ? 0 : log_id;
}

std::uint32_t header_check(const char* record, std::uint64_t seed) {
    return static_cast<std::uint32_t>(hash64({record + kLengthAt, kHeaderBytes - kLengthAt}, seed));
}

}  // namespace

std::string LogError::text() const {
    return file.empty() ? message : file + " offset " + std::to_string(offset) + ": " + message;
}

char* RecordBuffer::extend(std::size_t size) {
    if (size_ + size > capacity_) {
        const std::size_t capacity = align_up((size_ + size) * 2, kBufferAlign);
        std::unique_ptr<char, Free> memory(
            static_cast<char*>(std::aligned_alloc(kBufferAlign, capacity)));
        CW_CHECK(memory != nullptr, "out of memory");
        if (size_ > 0) {
            std::memcpy(memory.get(), memory_.get(), size_);
        }
        memory_ = std::move(memory);
        capacity_ = capacity;
    }
    char* at = memory_.get() + size_;
    if (size > 0) {
        std::memset(at, 0, size);
    }
    size_ += size;
    return at;
}

void RecordBuffer::prepend(std::string_view front) {
    if (front.empty()) {
        return;
    }
    const std::size_t held = size_;
    extend(front.size());
    std::memmove(memory_.get() + front.size(), memory_.get(), held);
    std::memcpy(memory_.get(), front.data(), front.size());
}

[[gnu::flatten]] void put_record(RecordBuffer& out, const RecordHeader& header,
                                 std::string_view payload) {
    char* at = out.extend(record_bytes(payload.size()));
    RecordHeader sized = header;
    sized.length = static_cast<std::uint32_t>(payload.size());
    store_header(at, sized);
    if (!payload.empty()) {
        std::memcpy(at + kHeaderBytes, payload.data(), payload.size());
    }
}

[[gnu::flatten]] std::uint64_t seal(char* bytes, std::size_t size, std::uint64_t batch,
                                    std::uint64_t first_lsn, std::uint64_t log_id) {
    std::uint32_t ordinal = 0;
    for (std::size_t at = 0; at < size; ++ordinal) {
        char* record = bytes + at;
        RecordHeader header;
        Checksums unset;
        load_header(record, header, unset);
        const std::uint32_t length = header.length;
        at += record_bytes(length);
        CW_CHECK(at <= size);
        header.batch = batch;
        header.lsn = first_lsn + ordinal;
        header.ordinal = ordinal;
        header.last = at == size;
        store_header(record, header);
        const std::uint64_t seed = seed_of(header, log_id);
        store(record + kHeaderCheckAt, header_check(record, seed));
        store(record,
              hash64({record + kHeaderCheckAt, kHeaderBytes - kHeaderCheckAt + length}, seed));
    }
    return ordinal;
}

[[gnu::flatten]] std::optional<RecordHeader> decode_header(std::string_view bytes,
                                                           std::uint64_t log_id) {
    std::optional<RecordHeader> header;
    Checksums checksums;
    if (!may_be_header(bytes) || !load_header(bytes.data(), header.emplace(), checksums) ||
        checksums.header != header_check(bytes.data(), seed_of(*header, log_id))) {
        header.reset();
    }
    return header;
}

std::optional<RecordView> decode_record(std::string_view bytes, std::uint64_t log_id) {
    const auto header = decode_header(bytes, log_id);
    if (!header || header->length > bytes.size() - kHeaderBytes) {
        return std::nullopt;
    }
    const std::string_view covered =
        bytes.substr(kHeaderCheckAt, kHeaderBytes - kHeaderCheckAt + header->length);
    if (ByteReader(bytes).u64() != hash64(covered, seed_of(*header, log_id))) {
        return std::nullopt;
    }
    return RecordView{*header, bytes.substr(kHeaderBytes, header->length)};
}

std::string encode_segment_head(const SegmentHead& head) {
    std::string out;
    flat::write(head, out);
    return out;
}

std::optional<SegmentHead> decode_segment_head(std::string_view payload) {
    SegmentHead head;
    return flat::read<flat::Refuse::kOutOfRange>(payload, head) ? std::optional(head)
                                                                : std::nullopt;
}

std::string segment_name(std::uint32_t seq) {
    char name[32];
    std::snprintf(name, sizeof(name), "wal-%08x.log", seq);
    return name;
}

std::optional<std::uint32_t> parse_segment_name(std::string_view name) {
    std::uint32_t seq = 0;
    if (name.size() == 16 && name.starts_with("wal-")) {
        std::from_chars(name.data() + 4, name.data() + 12, seq, 16);
    }
    return seq != 0 && name == segment_name(seq) ? std::optional(seq) : std::nullopt;
}

}  // namespace causeway::wal
