// The table of one set: reads see the pending changes, and commit writes them with the applied
// index. RocksDB gets only the last change of each row, in the order of the keys.
#include <algorithm>
#include <map>
#include <memory_resource>
#include <optional>

#include "core/base/encoding.h"
#include "core/store/batch_rows.h"

namespace causeway::store {
namespace {

bool holds_batches(std::string_view from, std::string_view to) {
    const std::string table = state::key_of(state::Table::kBatch);
    return from.substr(0, 1) <= table && table < to;
}

class RocksKv final : public state::Kv {
public:
    RocksKv(Store::Impl& impl, GroupId group)
        : impl_(impl),
          group_(group),
          prefix_(table_prefix(group, impl.number({}, generation_key(group)))),
          key_(prefix_),
          applied_(impl.number({}, applied_key(group))) {}

    bool get(std::string_view key, std::string& value) override {
        if (const auto change = pending_.find(key); change != pending_.end()) {
            value = change->second.value_or(std::string_view());
            return change->second.has_value();
        }
        if (!is_batch_key(key)) {
            return get_stored(key, value);
        }
        const SegmentFiles::Pin pin(impl_.segments);
        std::string row;
        if (!get_stored(key, row)) {
            return false;
        }
        value = value_in(impl_, key, row, value);
        return true;
    }

    void scan(std::string_view from, std::string_view to, Visitor visitor) override {
        if (from >= to) {
            return;
        }
        std::optional<SegmentFiles::Pin> pin;
        if (holds_batches(from, to)) {
            pin.emplace(impl_.segments);
        }
        std::string scratch;
        const std::string first = prefix_ + std::string(from);
        const std::string last = prefix_ + std::string(to);
        const rocksdb::Slice upper(last);
        rocksdb::ReadOptions options;
        options.iterate_upper_bound = &upper;
        const std::unique_ptr<rocksdb::Iterator> stored(impl_.db->NewIterator(options));
        stored->Seek(first);
        auto change = pending_.lower_bound(from);
        while (true) {
            require(stored->status(), "a scan");
            impl_.beats.fetch_add(1, std::memory_order_relaxed);
            const std::string_view key =
                stored->Valid() ? stored->key().ToStringView().substr(prefix_.size()) : to;
            for (; change != pending_.end() && change->first < key; ++change) {
                if (change->second && !visitor(change->first, *change->second)) {
                    return;
                }
            }
            if (!stored->Valid()) {
                return;
            }
            const bool changed = change != pending_.end() && change->first == key;
            const Value value = changed
                                    ? change++->second
                                    : value_in(impl_, key, stored->value().ToStringView(), scratch);
            if (value && !visitor(key, *value)) {
                return;
            }
            stored->Next();
        }
    }

    void put(std::string_view key, std::string_view value) override { note(key, keep(value)); }

    void erase(std::string_view key) override { note(key, std::nullopt); }

    void erase_large(std::string_view key, std::size_t /*bytes*/) override {
        erase(key);
        erased_large_ = true;
    }

    void commit(Index applied) override {
        for (const auto& [key, row] : pending_) {
            if (row) {
                writer_.put(full(key), *row);
            } else {
                writer_.erase(full(key));
            }
        }
        std::string value;
        ByteWriter(value).u64(applied.value());
        writer_.put(applied_key(group_), value);
        if (!writer_.write()) {
            return;
        }
        pending_.clear();
        arena_.release();
        applied_ = applied;
        if (erased_large_) {
            erased_large_ = false;
            impl_.reclaimer->note_erased();
        }
    }

    [[nodiscard]] Index applied() const override { return applied_; }

private:
    using Value = std::optional<std::string_view>;  // nothing: erased
    static constexpr std::size_t kFirstArenaBytes = 16U << 10;

    void require(const rocksdb::Status& status, std::string_view operation) {
        if (!status.ok()) {
            impl_.die(std::string{operation} + " of set " + std::to_string(group_.value()), status);
        }
    }

    bool get_stored(std::string_view key, std::string& row) {
        const auto status = impl_.db->Get({}, full(key), &row);
        if (status.IsNotFound()) {
            return false;
        }
        require(status, "a read");
        return true;
    }

    std::string_view keep(std::string_view bytes) {
        auto* copy = static_cast<char*>(arena_.allocate(bytes.size(), 1));
        std::copy(bytes.begin(), bytes.end(), copy);
        return {copy, bytes.size()};
    }

    void note(std::string_view key, Value value) {
        const auto at = pending_.lower_bound(key);
        if (at != pending_.end() && at->first == key) {
            at->second = value;
        } else {
            pending_.emplace_hint(at, keep(key), value);
        }
    }

    // Valid until the next call.
    const std::string& full(std::string_view key) {
        key_.resize(prefix_.size());
        key_.append(key);
        return key_;
    }

    Store::Impl& impl_;
    const GroupId group_;
    const std::string prefix_;
    std::string key_;
    std::pmr::monotonic_buffer_resource arena_{kFirstArenaBytes};  // pending_, with its bytes
    std::pmr::map<std::string_view, Value> pending_{&arena_};
    RowWriter writer_{impl_};
    Index applied_;
    bool erased_large_ = false;  // in pending_
};

}  // namespace

std::unique_ptr<state::Kv> make_kv(Store::Impl& impl, GroupId group) {
    return std::make_unique<RocksKv>(impl, group);
}

}  // namespace causeway::store
