#include "core/store/generations.h"

#include <rocksdb/convenience.h>

#include <algorithm>
#include <memory>
#include <set>

#include "core/store/store_impl.h"

namespace causeway::store {
namespace {

// The sets that a file begins or ends with. Any other set has less than one file in each level.
std::set<GroupId> groups_in_files(rocksdb::DB& db) {
    std::vector<rocksdb::LiveFileMetaData> files;
    db.GetLiveFilesMetaData(&files);
    std::set<GroupId> groups;
    for (const rocksdb::LiveFileMetaData& file : files) {
        groups.insert({group_of(file.smallestkey), group_of(file.largestkey)});
    }
    return groups;
}

std::uint64_t bytes_in_files(rocksdb::DB& db, const rocksdb::Range& range) {
    std::uint64_t bytes = 0;
    (void)db.GetApproximateSizes({}, db.DefaultColumnFamily(), &range, 1, &bytes);
    return bytes;
}

}  // namespace

Generations::Use::Use(Store::Impl& impl, GroupId group, Of what) : impl_(impl) {
    Generations& all = impl.generations;
    std::unique_lock freeing(all.freeing_mutex_, std::defer_lock);
    if (what == Of::kNext) {
        freeing.lock();
    }
    const std::lock_guard lock(all.mutex_);
    snapshot_ = what == Of::kSnapshot ? impl.db->GetSnapshot() : nullptr;
    rocksdb::ReadOptions how;
    how.snapshot = snapshot_;
    generation_ =
        what == Of::kNext ? impl.next_generation(group) : impl.number(how, generation_key(group));
    prefix_ = table_prefix(group, generation_);
    all.uses_.push_back(this);
}

Generations::Use::~Use() {
    const std::lock_guard lock(impl_.generations.mutex_);
    std::erase(impl_.generations.uses_, this);
    if (snapshot_ != nullptr) {
        impl_.db->ReleaseSnapshot(snapshot_);
    }
}

bool Generations::is_in_a_snapshot(const std::string& key) {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(uses_, [&](const Use* use) {
        rocksdb::ReadOptions how;
        how.snapshot = use->snapshot();
        how.fill_cache = false;
        std::string value;
        return how.snapshot != nullptr && !impl_.db->Get(how, key, &value).IsNotFound();
    });
}

std::vector<Generations::Range> Generations::unused_of(GroupId group, bool& read) {
    rocksdb::ReadOptions flushed;
    flushed.read_tier = rocksdb::kPersistedTier;
    const std::lock_guard lock(mutex_);
    std::set<std::string> used{table_prefix(group, impl_.number(flushed, generation_key(group)))};
    const std::string table = table_prefix(group, impl_.number({}, generation_key(group)));
    used.insert(table);
    for (const Use* use : uses_) {
        if (group_of(use->prefix()) == group) {
            used.insert(use->prefix());
        }
    }
    read = read || *used.begin() != table;
    std::vector<Range> unused;
    std::string from = group_prefix(group, Part::kFirst);
    for (const std::string& prefix : used) {
        if (from < prefix) {
            unused.emplace_back(from, prefix);
        }
        from = end_of(prefix);
    }
    unused.emplace_back(from, group_prefix(group, Part::kEnd));
    return unused;
}

bool Generations::remove_files(const Range& range) {
    const rocksdb::Slice from(range.first);
    const rocksdb::Slice to(range.second);
    return rocksdb::DeleteFilesInRange(impl_.db.get(), impl_.db->DefaultColumnFamily(), &from, &to,
                                       false)
        .ok();
}

// A file that was removed may have had the tombstone of rows in a file that stays.
bool Generations::erase_rest(const Range& range) {
    const rocksdb::Slice upper(range.second);
    rocksdb::ReadOptions how;
    how.iterate_upper_bound = &upper;
    how.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> rows(impl_.db->NewIterator(how));
    rows->Seek(range.first);
    if (!rows->Valid()) {
        return true;
    }
    rocksdb::WriteBatch batch;
    impl_.erase_range(batch, range.first, range.second);
    const std::shared_lock writing(impl_.write_mutex);
    return impl_.write_once(batch);
}

bool Generations::free_unused() {
    bool waits = false;
    std::vector<Range> shared;  // They have much in files that hold other rows too.
    {
        const std::lock_guard freeing(freeing_mutex_);
        std::vector<Range> unused;
        for (const GroupId group : groups_in_files(*impl_.db)) {
            for (Range& range : unused_of(group, waits)) {
                waits = !remove_files(range) || waits;
                unused.push_back(std::move(range));
            }
        }
        for (Range& range : unused) {
            if (impl_.space.commits_wait || !erase_rest(range)) {
                return false;
            }
            if (bytes_in_files(*impl_.db, {range.first, range.second}) >=
                impl_.options.file_bytes / 8) {
                shared.push_back(std::move(range));
            }
        }
    }
    // What a snapshot still sees would only be copied.
    if (!shared.empty() && (impl_.has_snapshots() || !impl_.flush())) {
        return false;
    }
    for (const Range& range : shared) {
        const rocksdb::Slice from(range.first);
        const rocksdb::Slice to(range.second);
        waits = !compact_range(impl_, &from, &to) || waits;
    }
    return !waits;
}

void Generations::remove_files_of(GroupId group) {
    std::unique_lock lock(mutex_);
    const bool used = std::ranges::any_of(
        uses_, [group](const Use* use) { return group_of(use->prefix()) == group; });
    lock.unlock();
    if (!used) {
        remove_files({group_prefix(group, Part::kMeta), group_prefix(group, Part::kEnd)});
    }
}

void Generations::await_freeing() { const std::lock_guard freeing(freeing_mutex_); }

}  // namespace causeway::store
