// Record batches in Kafka's format 2, which is also how partitions store them. Apply uses only the
// head and the builder: it never compresses or inflates, because libraries differ between versions.
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>
#include <tl/expected.hpp>

#include "core/streaming/model.h"

namespace causeway::streaming {

inline constexpr std::size_t kBatchHeadBytes = 61;
inline constexpr std::size_t kInflatedBytesMax = 16U << 20;  // of one batch

enum class Compression : std::uint8_t { kNone, kGzip, kSnappy, kLz4, kZstd };

struct BatchHead {
    Offset base = 0;
    std::size_t size = 0;  // of the whole batch
    Compression compression{};
    std::uint32_t last_delta = 0;
    std::int64_t first_timestamp = 0;
    std::int64_t max_timestamp = 0;
    std::int64_t producer = -1;  // negative: the producer is not idempotent
    std::int16_t epoch = -1;
    std::int32_t sequence = -1;
    std::uint32_t count = 0;

    [[nodiscard]] Offset last() const { return base + last_delta; }
};

// The head of the first batch in `bytes`. Nothing: it is cut short, or not of format 2.
[[nodiscard]] std::optional<BatchHead> head_of(std::string_view bytes);
// Effect: writes the base offset, and -1 as the leader's epoch. The CRC covers neither.
void place_batch(Offset base, std::string& batch);
// Effect: appends a batch without records whose only offset is `last`.
void append_empty_batch(Offset last, std::string& out);
// The control batch with which Kafka commits a transaction. Consumers pass it without a record.
[[nodiscard]] std::string commit_marker(Offset offset);

struct Header {
    std::string_view name;
    std::optional<std::string_view> value;
};
struct BatchRecord {
    Offset offset = 0;  // a builder ignores it
    std::int64_t timestamp = 0;
    std::optional<std::string_view> key;
    std::optional<std::string_view> value;
    std::span<const Header> headers;
};

struct ProducerStamp {
    std::int64_t producer = -1;
    std::int16_t epoch = -1;
    std::int32_t sequence = -1;
};

// Makes an uncompressed batch with the base offset 0.
class BatchBuilder {
public:
    void add(const BatchRecord& record);
    [[nodiscard]] std::uint32_t count() const { return count_; }
    [[nodiscard]] std::size_t size() const { return bytes_.size(); }
    // Effect: the builder is empty again. Precondition: it has a record.
    [[nodiscard]] std::string finish(const ProducerStamp& stamp = {});

private:
    std::string bytes_;
    std::uint32_t count_ = 0;
    std::int64_t first_timestamp_ = 0;
    std::int64_t max_timestamp_ = 0;
};

enum class BatchError : std::uint8_t {
    kCorrupt,  // the batch's size, CRC or compressed bytes are wrong
    kOldFormat,
    kUnknownCompression,
    kTooLarge,       // the batch is too large when inflated
    kInvalid,        // wrong count, offset deltas or records; or not exactly one batch
    kTransactional,  // a transactional batch or a control batch
    kKeyMissing,
};

struct CheckedBatch {
    BatchHead head;
    std::size_t inflated_bytes = 0;
    // The batch with its max_timestamp fixed, if the producer's was wrong. Otherwise empty.
    std::string mended;
};
// Checks every byte of what a producer has sent for one partition.
[[nodiscard]] tl::expected<CheckedBatch, BatchError> check_batch(
    std::string_view batch, bool needs_keys, std::size_t inflated_bytes_max = kInflatedBytesMax);

// Effect: visits the records of whole batches in a row until `visit` returns false. Their views
// live during the call.
using RecordVisitor = absl::FunctionRef<bool(const BatchRecord& record)>;
tl::expected<void, BatchError> read_records(std::string_view batches, RecordVisitor visit);

// The first batch of `batch` with only the records for which `keep` is true. Its base and last
// offset, its producer and its compression stay. If all are kept, it is the same bytes. If none is,
// it is a head with the count 0. A compressed batch can come out larger than it was.
[[nodiscard]] tl::expected<std::string, BatchError> filter_batch(std::string_view batch,
                                                                 RecordVisitor keep);

// Precondition: `bytes` is shorter than 2 GiB.
[[nodiscard]] std::uint32_t crc32c(std::string_view bytes);

}  // namespace causeway::streaming
