// How the batches of streams are stored (docs/formats/segments.md). A small batch is in its row.
// The row of a large one holds an extent of a segment file, and an *owner row* under that extent
// names the batch's row in turn. Nothing outside core/store sees the difference. Any thread.
#pragma once

#include <rocksdb/write_batch.h>

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/table/tables.h"
#include "core/store/store_impl.h"

namespace causeway::store {

// `key` is the caller's, without the prefix of its set.
inline bool is_batch_key(std::string_view key) {
    return key.starts_with(static_cast<char>(state::Table::kBatch));
}

// Nothing: the row holds the batch itself.
[[nodiscard]] std::optional<Extent> extent_in(Store::Impl& impl, std::string_view row);
// Returns what the caller has put under `key`, in `row` or in `scratch`. Precondition: a Pin from
// before the row was read.
std::string_view value_in(Store::Impl& impl, std::string_view key, std::string_view row,
                          std::string& scratch);

struct PlacedBatch {
    std::string_view key;
    Extent extent;
};
// Effect: adds the batches' rows and their owner rows to `rows`.
void put_extents(Store::Impl& impl, std::span<const PlacedBatch> batches,
                 rocksdb::WriteBatch& rows);

// Walks the owner rows of one segment, in the order of their extents.
class OwnerRows {
public:
    OwnerRows(Store::Impl& impl, std::uint64_t segment);

    // Effect: goes to the first extent that ends after `offset`. False: there is none.
    bool seek(std::uint64_t offset);
    [[nodiscard]] std::uint64_t end() const;
    // The whole key of the batch's row, which may be gone or point elsewhere by now.
    [[nodiscard]] std::string_view owner() const { return rows_->value().ToStringView(); }

private:
    Store::Impl& impl_;
    const std::uint64_t segment_;
    const std::string last_;
    const rocksdb::Slice upper_{last_};
    std::unique_ptr<rocksdb::Iterator> rows_;
};

void erase_owner_rows(Store::Impl& impl, std::uint64_t segment, rocksdb::WriteBatch& rows);
// Effect: SegmentFiles::load() with the segments that have owner rows.
rocksdb::Status load_segments(Store::Impl& impl);

// One atomic write to the store. One thread at a time.
class RowWriter {
public:
    explicit RowWriter(Store::Impl& impl) : impl_(impl) {}

    // The keys are whole keys of the store. `value` must live until write().
    void put(std::string_view key, std::string_view value);
    void erase(std::string_view key) { impl_.require(rows_.Delete(key), "a change"); }
    void erase_range(const std::string& from, const std::string& to) {
        impl_.erase_range(rows_, from, to);
    }
    // Writes the rows as Store::Impl::write() does. The writer is empty afterwards.
    [[nodiscard]] bool write();

private:
    Store::Impl& impl_;
    rocksdb::WriteBatch rows_;
    std::vector<std::string> large_keys_;
    std::vector<std::string_view> large_values_;
};

}  // namespace causeway::store
