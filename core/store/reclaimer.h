// Gives back the space of erased queue rows (docs/decisions/0029). RocksDB compacts when levels
// grow, and erasing makes none grow. So a thread looks for files that are mostly erased, and has
// them compacted. It knows only what the files say, so a restart loses nothing. The same
// thread sweeps the segments (segment_sweep.h), and frees replaced tables (generations.h).
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/store/store.h"

namespace causeway::store {

class Reclaimer {
public:
    // Precondition: the database is open, and outlives this.
    explicit Reclaimer(Store::Impl& impl);
    // Cancels the compaction that is in progress.
    ~Reclaimer();
    Reclaimer(const Reclaimer&) = delete;
    Reclaimer& operator=(const Reclaimer&) = delete;

    // Effect: the files are looked at when what was written so far is flushed. Does not wait.
    void note_erased();
    // Effect: a table that was replaced or given up is freed at once. Does not wait.
    void note_unused_generation();

private:
    void run();
    void free_generations();
    void sweep_segments();
    // An erased key of each file that is worth compacting. Nothing: the files cannot be read now.
    std::optional<std::vector<std::string>> find_waste();
    // False: the compaction has failed.
    bool compact(const std::string& key);
    [[nodiscard]] bool must_wait() const;
    [[nodiscard]] bool is_disk_mostly_used() const;

    Store::Impl& impl_;
    std::atomic<bool> erased_ = false;
    std::atomic<bool> closing_ = false;
    std::atomic<bool> unused_ = false;  // note_unused_generation() was called.
    // When generations are to be freed. After a start it is at once.
    std::optional<std::chrono::steady_clock::time_point> free_at_{std::in_place};
    std::optional<std::uint64_t> swept_seq_;  // What was flushed at the last complete sweep.
    std::chrono::steady_clock::time_point sweep_at_;
    std::mutex mutex_;  // Only for wake_.
    std::condition_variable wake_;
    std::thread thread_;
};

}  // namespace causeway::store
