// The inside of a Store, shared by the files of core/store. Not part of the module's interface,
// which is store.h alone and does not see RocksDB.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>

#include "core/store/generations.h"
#include "core/store/patient_file_system.h"
#include "core/store/reclaimer.h"
#include "core/store/segment_files.h"
#include "core/store/store.h"

namespace causeway::store {

// Key of a set's table: group (4 bytes, big-endian), a part, then
//   kMeta: "applied", "generation", "shrunk" or "snapshot";
//   kFirst: the caller's key, in generation 0;
//   kLater: generation (8 bytes, big-endian), then the caller's key.
// kEnd has no rows: it bounds the parts.
enum class Part : char { kMeta = 0, kFirst = 1, kLater = 2, kEnd = 3 };

std::string group_prefix(GroupId group, Part part);
GroupId group_of(std::string_view key);
std::string table_prefix(GroupId group, std::uint64_t generation);
// The caller's key in a key of the store. Empty for the store's own keys.
std::string_view row_key_of(std::string_view key);
// The first key behind every key that starts with `prefix`.
std::string end_of(std::string prefix);
std::string applied_key(GroupId group);
std::string generation_key(GroupId group);
std::string snapshot_key(GroupId group);

struct Store::Impl {
    Impl(StoreOptions given, const std::string& directory)
        : options(std::move(given)), segments(*this, directory) {}

    // Ends the process unless the status is ok.
    void require(const rocksdb::Status& status, std::string_view operation);
    [[noreturn]] void die(std::string_view operation, const rocksdb::Status& status);
    // Repeats a write until there is space for it. False: stop_waiting(), nothing was written.
    [[nodiscard]] bool write(rocksdb::WriteBatch& batch);
    // The same for batches that go into a segment.
    [[nodiscard]] bool append(std::span<const std::string_view> values,
                              SegmentFiles::Appended& where);
    // One try, without write_mutex. False: no space.
    [[nodiscard]] bool write_once(rocksdb::WriteBatch& batch);
    // Whether a write has succeeded. Any error but a lack of space ends the process.
    [[nodiscard]] bool had_space(const rocksdb::Status& status);
    // Notes that an operation found no space, and has RocksDB try again. True: there is some now.
    bool resume();
    // As FileActivity::wait_for_descriptor.
    bool wait_for_descriptor(const std::string& error);
    // Effect: waits, for a second at most, while more writes would bring RocksDB near a stall.
    void yield_to_commits();
    // As Store::flush().
    Result<> flush();
    [[nodiscard]] bool has_snapshots() const;
    // The value of a u64 of the store's own; 0 if it is absent.
    std::uint64_t number(const rocksdb::ReadOptions& how, const std::string& key);
    void erase_range(rocksdb::WriteBatch& batch, const std::string& from, const std::string& to);
    // Effect: removes what installs that did not finish, and tables that were replaced, have left.
    rocksdb::Status remove_remains();
    // Never given twice, and above the generation in use.
    std::uint64_t next_generation(GroupId group);

    StoreOptions options;
    struct {
        std::atomic<bool> lacking = false;
        std::atomic<bool> commits_wait = false;  // A compaction without space does not stop them.
        std::atomic<bool> appends_wait = false;  // for space in a segment
    } space{};
    std::atomic<bool> opened = false;
    std::atomic<bool> stopping = false;
    std::atomic<bool> dying = false;
    std::atomic<std::uint64_t> flushes = 0;
    std::atomic<std::uint64_t> flushed_seq = 0;  // RocksDB's number of the last write in a file.
    std::atomic<std::uint64_t> beats = 0;        // What pulse() counts beside operations on files.
    std::mutex mutex;                            // Guards the next three.
    // RocksDB's number of the last write when shrink_group() was first asked, by its arguments.
    std::map<std::pair<GroupId, std::uint32_t>, std::uint64_t> shrink_asked_at;
    std::map<GroupId, std::uint64_t> last_generation;
    std::optional<FileActivity::Clock::time_point> noted_at;
    std::shared_mutex write_mutex;  // Writes share it. Moving a batch excludes them.
    std::mutex sweep_mutex;
    FileActivity files;                 // Outlives env.
    std::unique_ptr<rocksdb::Env> env;  // Outlives db.
    SegmentFiles segments;              // Outlives db, whose last flush syncs it.
    Generations generations{*this};
    std::unique_ptr<rocksdb::DB> db;
    std::unique_ptr<Reclaimer> reclaimer;  // Ends before db.
};

// In store.cc. Effect: `impl` has its Env.
rocksdb::Options rocks_options(Store::Impl& impl);
// Effect: rewrites the files of a range. Null: from the first key, or to the last.
Result<> compact_range(Store::Impl& impl, const rocksdb::Slice* from, const rocksdb::Slice* to);
// In keys.cc. As Store::Impl::number(), but it returns an error.
rocksdb::Status read_number(rocksdb::DB& db, const rocksdb::ReadOptions& how,
                            const std::string& key, std::uint64_t& value);
// In rocks_kv.cc.
std::unique_ptr<state::Kv> make_kv(Store::Impl& impl, GroupId group);
// In rocks_snapshot.cc.
std::unique_ptr<state::SnapshotReader> make_snapshot_reader(Store::Impl& impl, GroupId group);
std::unique_ptr<state::SnapshotInstaller> make_snapshot_installer(Store::Impl& impl, GroupId group);

}  // namespace causeway::store
