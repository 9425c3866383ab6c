#include "core/store/reclaimer.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>

#include "core/store/queue_files.h"
#include "core/store/segment_sweep.h"
#include "core/store/store_impl.h"

namespace causeway::store {

Reclaimer::Reclaimer(Store::Impl& impl) : impl_(impl), thread_([this] { run(); }) {}

Reclaimer::~Reclaimer() {
    {
        const std::lock_guard lock(mutex_);
        closing_ = true;
    }
    wake_.notify_one();
    impl_.db->DisableManualCompaction();
    thread_.join();
}

void Reclaimer::note_erased() { erased_ = true; }

void Reclaimer::note_unused_generation() {
    {
        const std::lock_guard lock(mutex_);
        erased_ = true;
        unused_ = true;
    }
    wake_.notify_one();
}

// After a compaction that found no space, RocksDB waits for as much as that one wanted. That may
// never come unless this thread goes on.
bool Reclaimer::must_wait() const { return closing_ || impl_.stopping || impl_.space.commits_wait; }

// A look reads the rows that it samples, so with large rows its pause can last until the disk is
// full. Space then matters more than the time that looking takes.
bool Reclaimer::is_disk_mostly_used() const {
    std::uint64_t table_bytes = 0;
    impl_.db->GetIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &table_bytes);
    return impl_.segments.free_disk_bytes() < table_bytes + impl_.segments.total_bytes();
}

void Reclaimer::free_generations() {
    using Steady = std::chrono::steady_clock;
    constexpr int kPausePerTry = 20;  // A try that fails may have filled the disk for a moment.
    const bool unused = unused_.exchange(false);
    const auto began = Steady::now();
    if (unused || (free_at_ && *free_at_ <= began)) {
        const bool freed = impl_.generations.free_unused();
        const auto now = Steady::now();
        free_at_ = freed ? std::nullopt : std::optional(now + (now - began) * kPausePerTry);
    }
    // The batches of one set may be less than half of each segment.
    if (unused && !must_wait() && impl_.segments.free_disk_bytes() < impl_.segments.total_bytes()) {
        const std::lock_guard lock(impl_.sweep_mutex);
        empty_segments(impl_, find_wasted_segments(impl_, Sweep::kThorough));
    }
}

void Reclaimer::run() {
    ::pthread_setname_np(::pthread_self(), "reclaimer");
    using Steady = std::chrono::steady_clock;
    constexpr int kPausePerLook = 20;  // However many files there are, looking takes 5 % at most.
    constexpr int kIntervalsAfterFailure = 30;  // Each try may fill the disk that the log is on.
    const Steady::duration interval = std::chrono::milliseconds(impl_.options.reclaim_interval_ms);
    Steady::duration pause = interval;
    std::uint64_t erased_seq = 0;
    std::uint64_t seen_seq = 0;
    bool unfinished = true;
    while (true) {
        if (std::unique_lock lock(mutex_);
            wake_.wait_for(lock, pause, [this] { return closing_ || unused_; }) && closing_) {
            return;
        }
        pause = interval;
        free_generations();
        sweep_segments();
        if (erased_.exchange(false)) {
            erased_seq = impl_.db->GetLatestSequenceNumber();
        }
        const std::uint64_t flushed_seq = impl_.flushed_seq;
        if ((!unfinished && seen_seq >= std::min(erased_seq, flushed_seq)) || must_wait()) {
            continue;
        }
        seen_seq = flushed_seq;
        const auto began = Steady::now();
        const bool pinned = impl_.has_snapshots();
        const auto keys = find_waste();
        if (!is_disk_mostly_used()) {
            pause = std::max(interval, (Steady::now() - began) * kPausePerLook);
        }
        unfinished = !keys || !keys->empty() || pinned || impl_.has_snapshots();
        for (std::size_t i = 0; keys && i < keys->size() && !must_wait(); ++i) {
            if (!compact((*keys)[i])) {
                pause = interval * kIntervalsAfterFailure;
                break;
            }
        }
    }
}

void Reclaimer::sweep_segments() {
    using Steady = std::chrono::steady_clock;
    constexpr int kPausePerLook =
        50;  // However many segments there are, looking takes 2 % at most.
    const std::lock_guard lock(impl_.sweep_mutex);
    impl_.segments.remove_retired();
    const std::uint64_t flushed_seq = impl_.flushed_seq;
    const auto began = Steady::now();
    if (swept_seq_ == flushed_seq || began < sweep_at_ || impl_.space.commits_wait) {
        return;
    }
    const auto wasted = find_wasted_segments(impl_, Sweep::kThrifty);
    sweep_at_ = began + (Steady::now() - began) * (is_disk_mostly_used() ? 0 : kPausePerLook);
    if (empty_segments(impl_, wasted)) {
        swept_seq_ = flushed_seq;
    }
}

std::optional<std::vector<std::string>> Reclaimer::find_waste() {
    rocksdb::TablePropertiesCollection files;
    if (!impl_.db->GetPropertiesOfAllTables(&files).ok()) {
        return std::nullopt;
    }
    rocksdb::ReadOptions flushed;
    flushed.read_tier = rocksdb::kPersistedTier;
    flushed.fill_cache = false;
    std::vector<std::string> keys;
    std::uint64_t bytes = 0;
    std::string value;
    for (const auto& [name, file] : files) {
        RowSample erased = sample_of(*file);
        // RocksDB counts 8 bytes of its own with each key.
        const std::uint64_t all = file->raw_key_size + file->raw_value_size - 8 * file->num_entries;
        std::size_t maybe_erased = erased.keys.size();
        std::erase_if(erased.keys, [&](const std::string& key) {
            const bool is_kept = closing_ || 2 * maybe_erased * erased.bytes_each <= all ||
                                 !impl_.db->Get(flushed, key, &value).IsNotFound() ||
                                 impl_.generations.is_in_a_snapshot(key);
            maybe_erased -= is_kept ? 1 : 0;
            return is_kept;
        });
        if (2 * erased.keys.size() * erased.bytes_each > all) {
            keys.push_back(erased.keys[erased.keys.size() / 2]);
            bytes += file->data_size;
        }
    }
    if (bytes < impl_.options.file_bytes / 8) {
        keys.clear();
    }
    std::sort(keys.begin(), keys.end());
    return keys;
}

// This takes the file with the key's tombstone, and so with those of its neighbours, down to the
// file with the row. A range could have the whole backlog of another queue in its middle.
bool Reclaimer::compact(const std::string& key) {
    rocksdb::CompactRangeOptions how;
    how.exclusive_manual_compaction = false;
    how.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    const rocksdb::Slice at(key);
    // A failure of the disk also reaches the store's listener. The next look finds what is left.
    return impl_.db->CompactRange(how, &at, &at).ok();
}

}  // namespace causeway::store
