#include "core/store/batch_rows.h"

#include "core/base/encoding.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/hash.h"

namespace causeway::store {
namespace {

constexpr char kHoldsBatch = 0;  // the first byte of such a row

// No set has this number.
std::string owners_prefix() { return group_prefix(GroupId(UINT32_MAX), Part::kMeta) + 'o'; }

std::string owner_key(std::uint64_t segment, std::uint64_t end) {
    std::string key = owners_prefix();
    ByteWriter(key).key_u64(segment);
    ByteWriter(key).key_u64(end);
    return key;
}

// The segment and the end of the extent.
std::pair<std::uint64_t, std::uint64_t> place_in(const rocksdb::Slice& key) {
    ByteReader in(key.ToStringView().substr(owners_prefix().size()));
    return {in.key_u64(), in.key_u64()};
}

// Values in order, of which some are still in segments.
class PendingValues {
public:
    void add(std::string_view bytes) {
        if (parts_.empty() || !parts_.back().extents.empty()) {
            parts_.emplace_back();
        }
        parts_.back().bytes += bytes;
        size_ += bytes.size();
    }
    void add(const Extent& extent) {
        (parts_.empty() ? parts_.emplace_back() : parts_.back()).extents.push_back(extent);
        size_ += extent.size;
    }
    void read(SegmentFiles& files, std::string& out) const {
        out.reserve(out.size() + size_);
        for (const Stretch& part : parts_) {
            files.prefetch(part.extents);
        }
        for (const Stretch& part : parts_) {
            files.read(part.extents, out.append(part.bytes));
        }
    }

private:
    struct Stretch {
        std::string bytes;
        std::vector<Extent> extents;  // behind the bytes
    };
    std::vector<Stretch> parts_;
    std::size_t size_ = 0;
};

}  // namespace

std::optional<Extent> extent_in(Store::Impl& impl, std::string_view row) {
    if (row.starts_with(kHoldsBatch)) {
        return std::nullopt;
    }
    Extent extent;
    if (!flat::read_exactly(row, extent)) {
        impl.die("a read", rocksdb::Status::Corruption("the row of a batch has an unknown form"));
    }
    return extent;
}

std::string_view value_in(Store::Impl& impl, std::string_view key, std::string_view row,
                          std::string& scratch) {
    if (!is_batch_key(key)) {
        return row;
    }
    const auto extent = extent_in(impl, row);
    if (!extent) {
        return row.substr(1);
    }
    scratch.clear();
    impl.segments.read({&*extent, 1}, scratch);
    return scratch;
}

// RocksDB inserts a row fastest right behind the one before it.
void put_extents(Store::Impl& impl, std::span<const PlacedBatch> batches,
                 rocksdb::WriteBatch& rows) {
    std::string row;
    for (const auto& [key, extent] : batches) {
        row.clear();
        flat::write(extent, row);
        impl.require(rows.Put(key, row), "a put");
    }
    for (const auto& [key, extent] : batches) {
        impl.require(rows.Put(owner_key(extent.segment, extent.end()), key), "a put");
    }
}

bool Store::read_rows(GroupId group, std::span<const std::string> keys, std::string& out) {
    if (keys.empty()) {
        return true;
    }
    const SegmentFiles::Pin pin(impl_->segments);
    const Generations::Use table(*impl_, group, Generations::Use::Of::kTable);
    const std::string& prefix = table.prefix();
    const std::string last = prefix + keys.back() + '\0';
    const rocksdb::Slice upper(last);
    rocksdb::ReadOptions how;
    how.iterate_upper_bound = &upper;
    how.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> rows(impl_->db->NewIterator(how));
    const auto is_at = [&](std::string_view key) {
        impl_->require(rows->status(), "a scan");
        return rows->Valid() && rows->key().ToStringView().substr(prefix.size()) == key;
    };
    PendingValues values;
    for (const std::string& key : keys) {
        if (!is_at(key)) {
            rows->Seek(prefix + key);
        }
        if (!is_at(key)) {
            return false;
        }
        const std::string_view row = rows->value().ToStringView();
        if (!is_batch_key(key)) {
            values.add(row);
        } else if (const auto extent = extent_in(*impl_, row)) {
            values.add(*extent);
        } else {
            values.add(row.substr(1));
        }
        rows->Next();
    }
    values.read(impl_->segments, out);
    return true;
}

// --- owner rows --------------------------------------------------------------------------------

OwnerRows::OwnerRows(Store::Impl& impl, std::uint64_t segment)
    : impl_(impl), segment_(segment), last_(owner_key(segment + 1, 0)) {
    rocksdb::ReadOptions how;
    how.iterate_upper_bound = &upper_;
    how.fill_cache = false;
    rows_.reset(impl.db->NewIterator(how));
}

bool OwnerRows::seek(std::uint64_t offset) {
    if (rows_->Valid() && end() == offset) {
        rows_->Next();
    } else {
        rows_->Seek(owner_key(segment_, offset + 1));
    }
    impl_.require(rows_->status(), "a scan");
    return rows_->Valid();
}

std::uint64_t OwnerRows::end() const { return place_in(rows_->key()).second; }

void erase_owner_rows(Store::Impl& impl, std::uint64_t segment, rocksdb::WriteBatch& rows) {
    impl.erase_range(rows, owner_key(segment, 0), owner_key(segment + 1, 0));
}

rocksdb::Status load_segments(Store::Impl& impl) {
    const std::string first = owners_prefix();
    const rocksdb::Slice lower(first);
    rocksdb::ReadOptions how;
    how.iterate_lower_bound = &lower;
    const std::unique_ptr<rocksdb::Iterator> rows(impl.db->NewIterator(how));
    SegmentFiles::Sizes needed;
    for (rows->SeekForPrev(owner_key(UINT64_MAX, 0)); rows->Valid();) {
        const auto [segment, end] = place_in(rows->key());
        needed[segment] = end;
        rows->SeekForPrev(owner_key(segment, 0));
    }
    return rows->status().ok() ? impl.segments.load(needed) : rows->status();
}

// --- writing -----------------------------------------------------------------------------------

void RowWriter::put(std::string_view key, std::string_view value) {
    if (!is_batch_key(row_key_of(key))) {
        impl_.require(rows_.Put(key, value), "a put");
    } else if (value.empty() || value.size() < impl_.options.segment_value_bytes_min) {
        const rocksdb::Slice whole(key);
        const std::array<rocksdb::Slice, 2> row{rocksdb::Slice(&kHoldsBatch, 1), value};
        impl_.require(rows_.Put(rocksdb::SliceParts(&whole, 1), rocksdb::SliceParts(row.data(), 2)),
                      "a put");
    } else {
        large_keys_.emplace_back(key);
        large_values_.push_back(value);
    }
}

bool RowWriter::write() {
    SegmentFiles::Appended at;
    bool written = large_values_.empty() || impl_.append(large_values_, at);
    std::vector<PlacedBatch> placed;
    for (std::size_t i = 0; written && i < large_values_.size(); ++i) {
        const std::string_view value = large_values_[i];
        const auto size = static_cast<std::uint32_t>(value.size());
        placed.push_back({large_keys_[i], {at.segment, at.offset, size, hash64(value)}});
        at.offset += size;
    }
    put_extents(impl_, placed, rows_);
    written = written && impl_.write(rows_);
    rows_.Clear();
    large_keys_.clear();
    large_values_.clear();
    return written;
}

}  // namespace causeway::store
