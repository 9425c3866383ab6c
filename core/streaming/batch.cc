#include "core/streaming/batch.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/check.h"
#include "core/streaming/compression.h"

namespace causeway::streaming {
namespace {

// A big-endian number in the head of a batch.
template <typename T>
struct HeadField {
    std::size_t at = 0;

    [[nodiscard]] constexpr std::size_t end() const { return at + sizeof(T); }
    [[nodiscard]] T of(std::string_view batch) const {
        std::uint64_t bits = 0;
        for (std::size_t i = at; i < end(); ++i) {
            bits = bits << 8 | static_cast<unsigned char>(batch[i]);
        }
        return static_cast<T>(bits);
    }
    void set(T value, std::string& batch) const {
        auto bits = static_cast<std::uint64_t>(value);
        for (std::size_t i = end(); i > at; --i, bits >>= 8) {
            batch[i - 1] = static_cast<char>(bits);
        }
    }
};

constexpr HeadField<Offset> kHeadBase{0};
constexpr HeadField<std::uint32_t> kHeadLength{8};  // of what follows it
constexpr HeadField<std::int32_t> kHeadLeaderEpoch{12};
constexpr HeadField<std::uint8_t> kHeadFormat{16};
constexpr HeadField<std::uint32_t> kHeadCrc{17};  // of what follows it
constexpr HeadField<std::uint16_t> kHeadAttributes{21};
constexpr HeadField<std::uint32_t> kHeadLastDelta{23};
constexpr HeadField<std::int64_t> kHeadFirstTimestamp{27};
constexpr HeadField<std::int64_t> kHeadMaxTimestamp{35};
constexpr HeadField<std::int64_t> kHeadProducer{43};
constexpr HeadField<std::int16_t> kHeadEpoch{51};
constexpr HeadField<std::int32_t> kHeadSequence{53};
constexpr HeadField<std::uint32_t> kHeadCount{57};
static_assert(kHeadCount.end() == kBatchHeadBytes);

constexpr std::uint8_t kBatchFormat = 2;
constexpr unsigned kCompressionBits = 0x07;
constexpr unsigned kBrokersTimeBit = 0x08;
constexpr unsigned kTransactionBits = 0x30;
constexpr std::int64_t kNoTimestamp = -1;
// A header takes two bytes in a record, and twenty times as many once it is read.
constexpr std::int64_t kRecordHeadersMax = 1 << 18;

std::uint32_t crc_of(std::string_view batch) { return crc32c(batch.substr(kHeadCrc.end())); }

// Fills in the first kBatchHeadBytes of `batch`. The size is taken from the string.
void write_head(const BatchHead& head, std::string& batch) {
    place_batch(head.base, batch);
    kHeadLength.set(static_cast<std::uint32_t>(batch.size() - kHeadLength.end()), batch);
    kHeadFormat.set(kBatchFormat, batch);
    kHeadAttributes.set(static_cast<std::uint16_t>(head.compression), batch);
    kHeadLastDelta.set(head.last_delta, batch);
    kHeadFirstTimestamp.set(head.first_timestamp, batch);
    kHeadMaxTimestamp.set(head.max_timestamp, batch);
    kHeadProducer.set(head.producer, batch);
    kHeadEpoch.set(head.epoch, batch);
    kHeadSequence.set(head.sequence, batch);
    kHeadCount.set(head.count, batch);
    kHeadCrc.set(crc_of(batch), batch);
}

// Timestamps are a stranger's, so sums of them wrap around as they do in Java.
std::uint64_t wrapping(std::int64_t number) { return static_cast<std::uint64_t>(number); }

// Writes the fields of a record. Without a string, it only counts their bytes.
struct RecordWriter {
    std::string* out = nullptr;
    std::size_t size = 0;

    void number(std::int64_t value) {
        std::uint64_t bits = wrapping(value) << 1 ^ wrapping(value >> 63);
        for (bool more = true; more; bits >>= 7, ++size) {
            more = bits > 0x7F;
            if (out != nullptr) {
                out->push_back(static_cast<char>(more ? bits | 0x80 : bits));
            }
        }
    }
    void bytes(std::optional<std::string_view> value) {
        number(value ? std::ssize(*value) : -1);
        size += value ? value->size() : 0;
        if (value && out != nullptr) {
            out->append(*value);
        }
    }
    void record(const BatchRecord& value, std::int64_t first_timestamp, std::uint32_t delta) {
        number(0);  // the attributes
        number(static_cast<std::int64_t>(wrapping(value.timestamp) - wrapping(first_timestamp)));
        number(delta);
        bytes(value.key);
        bytes(value.value);
        number(std::ssize(value.headers));
        for (const Header& header : value.headers) {
            bytes(header.name);
            bytes(header.value);
        }
    }
};

struct RecordReader {
    std::string_view rest;
    bool failed = false;

    // Consumers refuse a number of 32 bits that takes more than five bytes.
    std::int64_t number(unsigned bytes_max = 5) {
        std::uint64_t bits = 0;
        for (unsigned i = 0; i < bytes_max && i < rest.size(); ++i) {
            const auto byte = static_cast<unsigned char>(rest[i]);
            bits |= std::uint64_t{byte & 0x7FU} << (7 * i);
            if (byte < 0x80) {
                rest.remove_prefix(i + 1);
                return static_cast<std::int64_t>(bits >> 1 ^ (0 - (bits & 1)));
            }
        }
        failed = true;
        return 0;
    }
    std::optional<std::string_view> bytes() {
        const std::int64_t size = number();
        if (size < 0 || size > std::ssize(rest)) {
            failed = failed || size != -1;
            return std::nullopt;
        }
        const std::string_view value = rest.substr(0, static_cast<std::size_t>(size));
        rest.remove_prefix(value.size());
        return value;
    }
};

bool parse_record(std::string_view bytes, const BatchHead& head, std::vector<Header>& headers,
                  BatchRecord& record) {
    RecordReader in{bytes};
    in.number(1);  // the attributes
    record.timestamp =
        static_cast<std::int64_t>(wrapping(head.first_timestamp) + wrapping(in.number(10)));
    const std::int64_t delta = in.number();
    record.offset = head.base + static_cast<Offset>(delta);
    record.key = in.bytes();
    record.value = in.bytes();
    const std::int64_t count = in.number();
    if (delta < 0 || delta > head.last_delta || count < 0 || count > kRecordHeadersMax) {
        return false;
    }
    headers.clear();
    while (std::ssize(headers) < count) {
        const auto name = in.bytes();
        if (!name || in.failed) {
            return false;
        }
        headers.push_back({*name, in.bytes()});
    }
    record.headers = headers;
    return !in.failed && in.rest.empty();
}

// Visits the records of the first batch until `visit` returns false. Returns their inflated size.
template <typename Visit>
tl::expected<std::size_t, BatchError> walk_batch(std::string_view batch, const BatchHead& head,
                                                 std::size_t bytes_max, const Visit& visit) {
    RecordReader in{batch.substr(kBatchHeadBytes, head.size - kBatchHeadBytes)};
    tl::expected<std::string, BatchError> plain;
    if (head.compression != Compression::kNone) {
        plain = inflated(head.compression, in.rest, bytes_max);
        if (!plain) {
            return tl::unexpected(plain.error());
        }
        in.rest = *plain;
    }
    const std::size_t size = in.rest.size();
    std::vector<Header> headers;
    BatchRecord record;
    for (std::uint32_t i = 0; i < head.count; ++i) {
        const auto bytes = in.bytes();
        if (!bytes || !parse_record(*bytes, head, headers, record)) {
            return tl::unexpected(BatchError::kInvalid);
        }
        if (!visit(record, *bytes)) {
            return size;
        }
    }
    if (!in.rest.empty()) {
        return tl::unexpected(BatchError::kInvalid);
    }
    return size;
}

tl::expected<BatchHead, BatchError> check_head(std::string_view batch) {
    if (batch.size() >= kHeadFormat.end() && kHeadFormat.of(batch) < kBatchFormat) {
        return tl::unexpected(BatchError::kOldFormat);
    }
    const auto head = head_of(batch);
    if (!head || crc_of(batch.substr(0, head->size)) != kHeadCrc.of(batch)) {
        return tl::unexpected(batch.empty() ? BatchError::kInvalid : BatchError::kCorrupt);
    }
    const unsigned attributes = kHeadAttributes.of(batch);
    if ((attributes & kTransactionBits) != 0) {
        return tl::unexpected(BatchError::kTransactional);
    }
    if (head->size != batch.size() || head->count == 0 || head->last_delta != head->count - 1 ||
        (attributes & kBrokersTimeBit) != 0 || (head->producer >= 0 && head->sequence < 0)) {
        return tl::unexpected(BatchError::kInvalid);
    }
    return *head;
}

}  // namespace

std::uint32_t crc32c(std::string_view bytes) {
    auto* first = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    return ~crc32_iscsi(first, static_cast<int>(bytes.size()), ~0U);
}

std::optional<BatchHead> head_of(std::string_view bytes) {
    if (bytes.size() < kBatchHeadBytes || kHeadFormat.of(bytes) != kBatchFormat) {
        return std::nullopt;
    }
    const std::size_t size = kHeadLength.end() + kHeadLength.of(bytes);
    if (size < kBatchHeadBytes || size > bytes.size()) {
        return std::nullopt;
    }
    return BatchHead{
        .base = kHeadBase.of(bytes),
        .size = size,
        .compression = static_cast<Compression>(kHeadAttributes.of(bytes) & kCompressionBits),
        .last_delta = kHeadLastDelta.of(bytes),
        .first_timestamp = kHeadFirstTimestamp.of(bytes),
        .max_timestamp = kHeadMaxTimestamp.of(bytes),
        .producer = kHeadProducer.of(bytes),
        .epoch = kHeadEpoch.of(bytes),
        .sequence = kHeadSequence.of(bytes),
        .count = kHeadCount.of(bytes)};
}

void place_batch(Offset base, std::string& batch) {
    CW_CHECK(batch.size() >= kBatchHeadBytes);
    kHeadBase.set(base, batch);
    kHeadLeaderEpoch.set(-1, batch);
}

void append_empty_batch(Offset last, std::string& out) {
    std::string batch(kBatchHeadBytes, '\0');
    write_head({.base = last, .first_timestamp = kNoTimestamp, .max_timestamp = kNoTimestamp},
               batch);
    out += batch;
}

std::string commit_marker(Offset offset) {
    constexpr std::string_view kCommitKey{"\0\0\0\1", 4};             // a version and the type
    constexpr std::string_view kCoordinatorValue{"\0\0\0\0\0\0", 6};  // a version and its epoch
    BatchBuilder builder;
    builder.add(
        {.timestamp = kNoTimestamp, .key = kCommitKey, .value = kCoordinatorValue, .headers = {}});
    std::string batch = builder.finish({.producer = 0, .epoch = 0});
    place_batch(offset, batch);
    kHeadAttributes.set(static_cast<std::uint16_t>(kTransactionBits), batch);
    kHeadCrc.set(crc_of(batch), batch);
    return batch;
}

void BatchBuilder::add(const BatchRecord& record) {
    if (count_ == 0) {
        bytes_.assign(kBatchHeadBytes, '\0');
        first_timestamp_ = max_timestamp_ = record.timestamp;
    }
    max_timestamp_ = std::max(max_timestamp_, record.timestamp);
    RecordWriter counted;
    counted.record(record, first_timestamp_, count_);
    RecordWriter out{&bytes_};
    out.number(static_cast<std::int64_t>(counted.size));
    out.record(record, first_timestamp_, count_++);
}

std::string BatchBuilder::finish(const ProducerStamp& stamp) {
    CW_CHECK(count_ > 0);
    write_head({.last_delta = count_ - 1,
                .first_timestamp = first_timestamp_,
                .max_timestamp = max_timestamp_,
                .producer = stamp.producer,
                .epoch = stamp.epoch,
                .sequence = stamp.sequence,
                .count = count_},
               bytes_);
    count_ = 0;
    return std::exchange(bytes_, {});
}

std::string compressed_batch(Compression how, std::string batch) {
    auto head = head_of(batch);
    CW_CHECK(head.has_value());
    if (how != Compression::kNone) {
        head->compression = how;
        const std::string_view whole = batch;
        const std::string records = compressed(how, whole.substr(kBatchHeadBytes));
        batch.resize(kBatchHeadBytes);
        write_head(*head, batch.append(records));
    }
    return batch;
}

tl::expected<CheckedBatch, BatchError> check_batch(std::string_view batch, bool needs_keys,
                                                   std::size_t inflated_bytes_max) {
    const auto head = check_head(batch);
    if (!head) {
        return tl::unexpected(head.error());
    }
    std::optional<BatchError> error;
    Offset next = head->base;
    std::int64_t newest = std::numeric_limits<std::int64_t>::min();
    const auto check = [&](const BatchRecord& record, std::string_view /*bytes*/) {
        newest = std::max(newest, record.timestamp);
        if (record.offset != next++) {
            error = BatchError::kInvalid;
        } else if (needs_keys && !record.key) {
            error = BatchError::kKeyMissing;
        }
        return !error;
    };
    const auto size = walk_batch(batch, *head, inflated_bytes_max, check);
    if (!size || error) {
        return tl::unexpected(error ? *error : size.error());
    }
    CheckedBatch checked{*head, *size, {}};
    if (newest != head->max_timestamp) {
        checked.head.max_timestamp = newest;
        checked.mended = batch;
        write_head(checked.head, checked.mended);
    }
    return checked;
}

tl::expected<void, BatchError> read_records(std::string_view batches, RecordVisitor visit) {
    bool more = true;
    const auto pass_on = [&](const BatchRecord& record, std::string_view /*bytes*/) {
        more = visit(record);
        return more;
    };
    while (more && !batches.empty()) {
        const auto head = head_of(batches);
        if (!head) {
            return tl::unexpected(BatchError::kCorrupt);
        }
        if (const auto size = walk_batch(batches, *head, kInflatedBytesMax, pass_on); !size) {
            return tl::unexpected(size.error());
        }
        batches.remove_prefix(head->size);
    }
    return {};
}

tl::expected<std::string, BatchError> filter_batch(std::string_view batch, RecordVisitor keep) {
    const auto head = head_of(batch);
    if (!head) {
        return tl::unexpected(BatchError::kCorrupt);
    }
    BatchHead left = *head;
    left.count = 0;
    left.max_timestamp = kNoTimestamp;
    std::string records;
    const auto copy = [&](const BatchRecord& record, std::string_view bytes) {
        if (keep(record)) {
            RecordWriter{&records}.bytes(bytes);
            left.max_timestamp = std::max(left.max_timestamp, record.timestamp);
            ++left.count;
        }
        return true;
    };
    if (const auto size = walk_batch(batch, *head, kInflatedBytesMax, copy); !size) {
        return tl::unexpected(size.error());
    }
    if (left.count == head->count) {
        return std::string(batch.substr(0, head->size));
    }
    if (left.count == 0) {
        left.compression = Compression::kNone;
    }
    std::string out = std::string(kBatchHeadBytes, '\0') + compressed(left.compression, records);
    write_head(left, out);
    return out;
}

}  // namespace causeway::streaming
