// The table of one set: reads see the pending changes, and commit writes them with the applied
// index. RocksDB gets only the last change of each row, in the order of the keys, and nothing of a
// row that was appended and erased in one batch.
#include <algorithm>
#include <functional>
#include <memory_resource>
#include <optional>
#include <vector>

#include "core/base/encoding.h"
#include "core/store/appended_rows.h"
#include "core/store/batch_rows.h"

namespace causeway::store {
namespace {

bool holds_batches(std::string_view from, std::string_view to) {
    const std::string table = state::key_of(state::Table::kBatch);
    return from.substr(0, 1) <= table && table < to;
}

// Each may be small, but together they may have filled the disk.
bool is_of_an_inbox(std::string_view key) {
    return key.starts_with(static_cast<char>(state::Table::kItem)) ||
           key.starts_with(static_cast<char>(state::Table::kBody));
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
        const Value* changed = appended_.find(key);
        if (const auto change = changed != nullptr ? pending_.end() : pending_.find(key);
            change != pending_.end()) {
            changed = &change->second;
        }
        if (changed != nullptr) {
            value = changed->value_or(std::string_view());
            return changed->has_value();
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
        const std::string block = appended_.prepare_scan(from, to, spill_);
        if (block.empty()) {
            scan_older(from, to, visitor);
        } else if (block == from || scan_older(from, block, visitor)) {
            appended_.scan(block, to, visitor);
        }
    }

    void put(std::string_view key, std::string_view value) override { note(key, keep(value)); }

    void append(std::string_view key, std::string_view value) override {
        ++appends_;
        appended_.append(key, keep(value), spill_);
    }

    void erase(std::string_view key) override {
        ++erases_;
        erased_large_ = erased_large_ || is_of_an_inbox(key);
        note(key, std::nullopt);
    }

    void erase_large(std::string_view key, std::size_t /*bytes*/) override {
        erase(key);
        erased_large_ = true;
    }

    void drop(std::string_view from, std::string_view to) override {
        appended_.spill_range(from, to, spill_);
        pending_.erase(pending_.lower_bound(from), pending_.lower_bound(to));
        if (dropped_.empty() || dropped_.back().second != full(from)) {
            dropped_.emplace_back(full(from), std::string());
        }
        dropped_.back().second = full(to);
        erased_large_ = true;
    }

    void commit(Index applied) override {
        for (const auto& [from, to] : dropped_) {
            writer_.erase_range(from, to);
        }
        for (const auto& [key, change] : pending_) {
            if (change) {
                writer_.put(full(key), *change);
            } else {
                writer_.erase(full(key));
            }
        }
        appended_.for_each(
            [this](std::string_view key, std::string_view row) { writer_.put(full(key), row); });
        std::string value;
        ByteWriter(value).u64(applied.value());
        writer_.put(applied_key(group_), value);
        if (!writer_.write()) {
            return;
        }
        pending_.clear();
        appended_.clear();
        dropped_.clear();
        arena_.release();
        kept_bytes_ = 0;
        // What came and went before the commit says what to expect after it.
        appends_ /= 4;
        erases_ /= 4;
        applied_ = applied;
        if (erased_large_) {
            erased_large_ = false;
            impl_.reclaimer->note_erased();
        }
    }

    [[nodiscard]] Batch batch() const override {
        const bool is_transient = std::min(appends_, erases_) >= kTransientRowsMin &&
                                  std::max(appends_, erases_) <= 16 * std::min(appends_, erases_);
        const std::size_t rows = pending_.size() + appended_.size();
        if (is_transient && rows < kTransientRows && kept_bytes_ < kTransientBytes) {
            return Batch::kTransient;
        }
        return rows < kSmallRows && kept_bytes_ < kSmallBytes ? Batch::kSmall
                                                                         : Batch::kLarge;
    }

    [[nodiscard]] Index applied() const override { return applied_; }

private:
    using Value = AppendedRows::Value;
    static constexpr std::size_t kFirstArenaBytes = 16U << 10;
    // Writing so much takes a few milliseconds, during which the lane's other sets wait.
    static constexpr std::size_t kSmallRows = 2'048;
    static constexpr std::size_t kSmallBytes = 512U << 10;
    // A batch is transient if rows are both appended and erased. It holds all of their bytes.
    static constexpr std::size_t kTransientRowsMin = 64;
    static constexpr std::size_t kTransientRows = 16'384;
    static constexpr std::size_t kTransientBytes = 8U << 20;

    void require(const rocksdb::Status& status, std::string_view operation) {
        if (!status.ok()) {
            impl_.die(std::string{operation} + " of set " + std::to_string(group_.value()), status);
        }
    }

    // Scans all but the appended rows. False: the visitor has ended the scan.
    bool scan_older(std::string_view from, std::string_view to, Visitor visitor) {
        auto change = pending_.lower_bound(from);
        const auto visit_pending = [&](std::string_view before) {
            for (; change != pending_.end() && change->first < before; ++change) {
                if (change->second && !visitor(change->first, *change->second)) {
                    return false;
                }
            }
            return true;
        };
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
        while (true) {
            require(stored->status(), "a scan");
            impl_.beats.fetch_add(1, std::memory_order_relaxed);
            if (const std::string* end = stored->Valid() ? dropped_until(stored->key()) : nullptr) {
                stored->Seek(*end);
                continue;
            }
            const std::string_view key =
                stored->Valid() ? stored->key().ToStringView().substr(prefix_.size()) : to;
            if (const bool goes_on = visit_pending(key); !goes_on || !stored->Valid()) {
                return goes_on;
            }
            const bool changed = change != pending_.end() && change->first == key;
            const Value value = changed
                                    ? change++->second
                                    : value_in(impl_, key, stored->value().ToStringView(), scratch);
            if (value && !visitor(key, *value)) {
                return false;
            }
            stored->Next();
        }
    }

    // The end of the range that has this stored row and goes at the next commit. Null: it stays.
    [[nodiscard]] const std::string* dropped_until(const rocksdb::Slice& key) const {
        for (const auto& [from, to] : dropped_) {
            if (key.compare(from) >= 0 && key.compare(to) < 0) {
                return &to;
            }
        }
        return nullptr;
    }

    bool get_stored(std::string_view key, std::string& row) {
        if (!dropped_.empty() && dropped_until(full(key)) != nullptr) {
            return false;
        }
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
        kept_bytes_ += bytes.size();
        return {copy, bytes.size()};
    }

    void note(std::string_view key, Value value) {
        if (!appended_.change(key, value, spill_)) {
            note_pending(key, value);
        }
    }

    void note_pending(std::string_view key, Value value) {
        const auto at = pending_.lower_bound(key);
        if (at == pending_.end() || at->first != key) {
            pending_.emplace_hint(at, keep(key), value);
        } else {
            at->second = value;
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
    AppendedRows appended_{arena_};
    const std::function<void(std::string_view, std::string_view)> spill_ =
        std::bind_front(&RocksKv::note_pending, this);
    std::size_t kept_bytes_ = 0;  // of keys and values in the arena
    std::size_t appends_ = 0;     // lately
    std::size_t erases_ = 0;
    std::vector<std::pair<std::string, std::string>> dropped_;
    RowWriter writer_{impl_};
    Index applied_;
    bool erased_large_ = false;  // in pending_
};

}  // namespace

std::unique_ptr<state::Kv> make_kv(Store::Impl& impl, GroupId group) {
    return std::make_unique<RocksKv>(impl, group);
}

}  // namespace causeway::store
