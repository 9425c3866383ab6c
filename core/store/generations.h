// Knows which generations of the sets' tables are in use, and gives back the space of the others
// (docs/decisions/0086). It removes their files whole, which writes no table file and so works on a
// full disk. It goes only by what the store holds, so a restart loses nothing. Any thread that may
// wait for the disk.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/store/store.h"

namespace causeway::store {

class Generations {
public:
    // While a Use lives, no file of its generation is removed. A snapshot of RocksDB alone does not
    // ensure that.
    class Use {
    public:
        enum class Of : std::uint8_t {
            kTable,     // the generation that is the set's table now
            kSnapshot,  // the same, with a snapshot of this moment
            kNext,      // a new generation
        };
        Use(Store::Impl& impl, GroupId group, Of what);
        ~Use();
        Use(const Use&) = delete;
        Use& operator=(const Use&) = delete;

        [[nodiscard]] std::uint64_t generation() const { return generation_; }
        [[nodiscard]] const std::string& prefix() const { return prefix_; }
        // Null, unless it is kSnapshot.
        [[nodiscard]] const rocksdb::Snapshot* snapshot() const { return snapshot_; }

    private:
        Store::Impl& impl_;
        const rocksdb::Snapshot* snapshot_ = nullptr;
        std::uint64_t generation_ = 0;
        std::string prefix_;
    };

    explicit Generations(Store::Impl& impl) : impl_(impl) {}

    // Effect: frees the generations that are no set's table, not even after a crash, and that
    // nobody uses. False: some of that waits for space or for a reader.
    [[nodiscard]] bool free_unused();
    // Effect: removes the files that hold nothing but the set, unless somebody reads it. What is
    // left of its table is not whole, and must be erased.
    void remove_files_of(GroupId group);
    // Effect: waits until free_unused() acts no more on what it has found before this call.
    void await_freeing();
    // Whether some snapshot sees the row, so that a compaction would keep it.
    [[nodiscard]] bool is_in_a_snapshot(const std::string& key);

private:
    using Range = std::pair<std::string, std::string>;  // The second key is the first one outside.

    // The keys of the set that belong to no generation in use. `read` is set if a Use keeps a
    // generation that is replaced.
    [[nodiscard]] std::vector<Range> unused_of(GroupId group, bool& read);
    bool remove_files(const Range& range);
    bool erase_rest(const Range& range);

    Store::Impl& impl_;
    std::mutex freeing_mutex_;  // No generation comes into use under it.
    std::mutex mutex_;          // Guards uses_.
    std::vector<const Use*> uses_;
};

}  // namespace causeway::store
