// Reads a store that may be damaged, set by set. Sets share RocksDB's files, and a compaction reads
// even what is erased. So the only way to be rid of damage is to copy all that is sound.
#include <deque>

#include <absl/functional/function_ref.h>

#include "core/store/batch_rows.h"

namespace causeway::store {
namespace {

class DamagedStore {
public:
    // Gets a whole key of the store. False: there is no space for the row.
    using TakeRow = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;

    explicit DamagedStore(const std::string& directory)
        : directory_(directory), impl_(StoreOptions{}, directory) {}

    Result<> open() {
        rocksdb::Options options = rocks_options(impl_);
        options.create_if_missing = false;
        options.paranoid_checks = false;  // A file that cannot be opened fails only its readers.
        rocksdb::DB* db = nullptr;
        if (const auto status = rocksdb::DB::OpenForReadOnly(options, directory_, &db);
            !status.ok()) {
            return fail("cannot open the store in " + directory_ + ": " + status.ToString());
        }
        impl_.db.reset(db);
        return {};
    }

    rocksdb::Status read(GroupId set, TakeRow take) {
        std::uint64_t generation = 0;
        rocksdb::Status status = read_number(*impl_.db, {}, generation_key(set), generation);
        status = status.ok() ? read_prefix(table_prefix(set, generation), take) : status;
        // Last, so that a copy which has the applied index has the table too.
        return status.ok() ? read_prefix(group_prefix(set, Part::kMeta), take) : status;
    }

    [[nodiscard]] bool has_sound_tables() const { return impl_.db->VerifyChecksum().ok(); }

private:
    rocksdb::Status read_prefix(const std::string& prefix, TakeRow take) {
        const std::string end = end_of(prefix);
        const rocksdb::Slice upper(end);
        rocksdb::ReadOptions how;
        how.iterate_upper_bound = &upper;
        const std::unique_ptr<rocksdb::Iterator> rows(impl_.db->NewIterator(how));
        std::string batch;
        for (rows->Seek(prefix); rows->Valid(); rows->Next()) {
            const std::string_view key = rows->key().ToStringView();
            std::string_view value = rows->value().ToStringView();
            if (is_batch_key(row_key_of(key))) {
                const auto extent = extent_in(impl_, value);
                auto status = extent ? impl_.segments.try_read(*extent, batch) : rocksdb::Status();
                if (!status.ok()) {
                    return status;
                }
                value = extent ? std::string_view{batch} : value.substr(1);
            }
            if (!take(key, value)) {
                return rocksdb::Status::NoSpace();
            }
        }
        return rows->status();
    }

    std::string directory_;
    Store::Impl impl_;
};

rocksdb::Status copy_sound_set(DamagedStore& from, GroupId set, Store::Impl& to) {
    RowWriter rows(to);
    std::deque<std::string> values;
    std::size_t bytes = 0;
    const auto write = [&] {
        const bool written = rows.write();
        values.clear();
        bytes = 0;
        return written;
    };
    const auto status = from.read(set, [&](std::string_view key, std::string_view value) {
        rows.put(key, values.emplace_back(value));
        bytes += key.size() + value.size();
        return bytes < state::kChunkBytesMax || write();
    });
    return status.ok() && !write() ? rocksdb::Status::NoSpace() : status;
}

}  // namespace

Result<StoreDamage> Store::find_damage(const std::string& directory,
                                       std::span<const GroupId> sets) {
    DamagedStore old(directory);
    return old.open().map([&] {
        StoreDamage damage;
        for (const GroupId set : sets) {
            const auto status =
                old.read(set, [](std::string_view, std::string_view) { return true; });
            if (!status.ok()) {
                damage.sets[set] = status.ToString();
            }
        }
        damage.found = !damage.sets.empty() || !old.has_sound_tables();
        return damage;
    });
}

Result<> Store::salvage(const std::string& directory, std::span<const GroupId> sets,
                        const std::string& to, const StoreOptions& options) {
    DamagedStore old(directory);
    if (auto opened = old.open(); !opened) {
        return opened;
    }
    const auto copy = open(to, options);
    if (!copy) {
        return fail(copy.error().message);
    }
    (*copy)->stop_waiting();
    Impl& impl = *(*copy)->impl_;
    impl.reclaimer.reset();  // It would free the rows, whose generation is named only after them.
    rocksdb::Status status;
    for (const GroupId set : sets) {
        status = status.ok() ? copy_sound_set(old, set, impl) : status;
    }
    status = status.ok() ? impl.db->Flush({}) : status;
    // While RocksDB recovers from a full disk, a flush may succeed without having written all.
    for (const GroupId set : sets) {
        if (status.ok() &&
            (*copy)->flushed_applied(set).value() != impl.number({}, applied_key(set))) {
            status = rocksdb::Status::NoSpace();
        }
    }
    if (!status.ok()) {
        return fail("the sound sets cannot be copied to " + to + ": " + status.ToString());
    }
    return {};
}

}  // namespace causeway::store
