// Reading and installing the table of one set as chunks.
#include <optional>

#include "core/base/encoding.h"
#include "core/store/batch_rows.h"

namespace causeway::store {
namespace {

class RocksSnapshotReader final : public state::SnapshotReader {
public:
    RocksSnapshotReader(Store::Impl& impl, GroupId group)
        : impl_(impl),
          pin_(impl.segments),
          snapshot_(impl, group, Generations::Use::Of::kSnapshot) {
        pin_.exclude_later_segments();
        rocksdb::ReadOptions how;
        how.snapshot = snapshot_.snapshot();
        applied_ = Index(impl_.number(how, applied_key(group)));
    }

    [[nodiscard]] Index applied() const override { return applied_; }
    [[nodiscard]] state::SnapshotPosition position() const override { return position_; }
    void seek(const state::SnapshotPosition& position) override { position_ = position; }

    // An iterator kept between chunks would keep whole memtables and files alive.
    bool next(std::string& chunk, std::size_t bytes_max) override {
        const rocksdb::Slice upper(end_);
        rocksdb::ReadOptions how;
        how.snapshot = snapshot_.snapshot();
        how.iterate_upper_bound = &upper;
        how.fill_cache = false;
        const std::unique_ptr<rocksdb::Iterator> it(impl_.db->NewIterator(how));
        state::ChunkWriter writer(chunk, position_.number, bytes_max);
        position_.number += 1;
        bool more = false;
        if (is_batch_key(position_.key)) {
            prefetch(*it, 2 * std::min(bytes_max, state::kChunkBytesMax));
        }
        for (it->Seek(prefix_ + position_.key); it->Valid() && !more; it->Next()) {
            const std::string_view key = it->key().ToStringView().substr(prefix_.size());
            if (!writer.add(key, value_of(key, it->value().ToStringView()))) {
                position_.key = key;
                more = true;
            }
        }
        impl_.require(it->status(), "a scan");
        writer.seal();
        return more;
    }

private:
    // The batches of a partition lie far apart, and would otherwise be read one after another.
    void prefetch(rocksdb::Iterator& it, std::size_t bytes_max) {
        std::vector<Extent> extents;
        it.Seek(prefix_ + position_.key);
        for (std::size_t bytes = 0;
             bytes < bytes_max && it.Valid() && is_batch_key(row_key_of(it.key().ToStringView()));
             it.Next()) {
            bytes += it.value().size();
            if (const auto extent = extent_in(impl_, it.value().ToStringView())) {
                extents.push_back(*extent);
                bytes += extent->size;
            }
        }
        impl_.segments.prefetch(extents);
    }

    // The batch that did not fit into one chunk is not read again for the next.
    std::string_view value_of(std::string_view key, std::string_view row) {
        if (!is_batch_key(key)) {
            return row;
        }
        if (key != batch_key_) {
            batch_ = value_in(impl_, key, row, batch_);
            batch_key_ = key;
        }
        return batch_;
    }

    Store::Impl& impl_;
    SegmentFiles::Pin pin_;
    Generations::Use snapshot_;
    const std::string prefix_ = snapshot_.prefix();
    const std::string end_ = end_of(prefix_);
    Index applied_;
    state::SnapshotPosition position_;
    std::string batch_key_;
    std::string batch_;
};

class RocksSnapshotInstaller final : public state::SnapshotInstaller {
public:
    RocksSnapshotInstaller(Store::Impl& impl, GroupId group)
        : impl_(impl),
          group_(group),
          use_(std::in_place, impl, group, Generations::Use::Of::kNext),
          generation_(use_->generation()),
          prefix_(use_->prefix()) {}
    ~RocksSnapshotInstaller() override { remove(); }

    Result<> add(std::string_view chunk) override {
        impl_.yield_to_commits();
        RowWriter rows(impl_);
        if (sequence_.taken() == 0) {
            // An earlier process may have begun the same generation.
            rows.erase_range(prefix_, end_of(prefix_));
        }
        const auto taken = sequence_.take(chunk, [&](std::string_view key, std::string_view value) {
            key_.assign(prefix_).append(key);
            rows.put(key_, value);
        });
        if (!taken) {
            return taken;
        }
        return outcome(rows.write());
    }

    Result<> finish(Index applied, std::string_view meta) override {
        if (!live_) {
            if (auto switched = make_live(applied, meta); !switched) {
                return switched;
            }
        }
        return impl_.flush().map([this] { impl_.reclaimer->note_unused_generation(); });
    }

    void abandon() override { remove(); }

private:
    static Result<> outcome(bool written) {
        return written ? Result<>() : fail("the store is stopping");
    }

    // What was written is always a prefix of the writes: if this one is durable, so are the chunks.
    Result<> make_live(Index applied, std::string_view meta) {
        const std::string old = table_prefix(group_, impl_.number({}, generation_key(group_)));
        rocksdb::WriteBatch batch;
        put_number(batch, generation_key(group_), generation_);
        put_number(batch, applied_key(group_), applied.value());
        impl_.require(batch.Put(snapshot_key(group_), rocksdb::Slice(meta.data(), meta.size())),
                      "a put");
        impl_.erase_range(batch, old, end_of(old));
        auto written = outcome(impl_.write(batch));
        live_ = written.has_value();
        return written;
    }

    void put_number(rocksdb::WriteBatch& batch, const std::string& key, std::uint64_t value) {
        std::string bytes;
        ByteWriter(bytes).u64(value);
        impl_.require(batch.Put(key, bytes), "a put");
    }

    void remove() {
        use_.reset();
        if (!live_ && sequence_.taken() > 0) {
            impl_.reclaimer->note_unused_generation();  // first, since the write may wait for space
            rocksdb::WriteBatch batch;
            impl_.erase_range(batch, prefix_, end_of(prefix_));
            (void)impl_.write(batch);  // What is left when leaving is removed at the next start.
            impl_.reclaimer->note_unused_generation();
        }
        sequence_ = {};
    }

    Store::Impl& impl_;
    const GroupId group_;
    std::optional<Generations::Use> use_;
    const std::uint64_t generation_;
    const std::string prefix_;
    std::string key_;
    state::ChunkSequence sequence_;
    bool live_ = false;
};

}  // namespace

std::unique_ptr<state::SnapshotReader> make_snapshot_reader(Store::Impl& impl, GroupId group) {
    return std::make_unique<RocksSnapshotReader>(impl, group);
}

std::unique_ptr<state::SnapshotInstaller> make_snapshot_installer(Store::Impl& impl,
                                                                  GroupId group) {
    return std::make_unique<RocksSnapshotInstaller>(impl, group);
}

}  // namespace causeway::store
