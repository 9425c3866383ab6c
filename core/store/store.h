// RocksDB behind the Kv port: one database per node, the keys of each set under its 4-byte group
// id. The log is the durable copy of what is not flushed yet (RocksDB's own log is off); a crash
// leaves, for all sets together, some prefix of the commits, and flushed_applied() says which: the
// log may be compacted up to there and no further (INV-index-order).
//
// A set's table has a generation, which is part of its keys. An installed snapshot is written as
// the next generation beside the one in use, and one atomic write makes it the table; what is left
// of others is removed when the store is opened (docs/decisions/0008, docs/formats/snapshot.md).
// Large batches of streams lie in segment files beside RocksDB's, which no caller sees
// (docs/decisions/0050).
//
// Threads: a Kv belongs to the apply thread of its set, a reader or installer to one thread at a
// time; everything else may be called from any thread. Errors: no space is not an error of a
// commit: it waits until there is space again, and status() says so meanwhile. A used-up quota is
// no space. Whatever has to open a file waits for a descriptor. Any other I/O error or damage
// calls the fatal handler with one line and ends the process (a replica whose table cannot be
// trusted must not serve).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/tagged.h"
#include "core/state/table/kv.h"
#include "core/state/table/snapshot.h"

namespace rocksdb {
class FileSystem;
}

namespace causeway::store {

// Returns what RocksDB uses in the place of the real file system. Tests put their faults there.
using FileSystemLayer =
    std::function<std::shared_ptr<rocksdb::FileSystem>(std::shared_ptr<rocksdb::FileSystem>)>;

struct StoreOptions {
    std::size_t write_buffer_bytes = 32U << 20;  // Unflushed writes; up to three such buffers.
    std::size_t block_cache_bytes = 32U << 20;
    std::uint64_t file_bytes = 64U << 20;        // What compaction aims at, and a segment.
    std::size_t segment_value_bytes_min = 1024;  // A smaller batch stays in its row.
    std::uint32_t reclaim_interval_ms = 2000;    // The least time between looks for erased rows.
    int open_files_max = 256;
    bool flush_on_close = true;  // Only saves replaying the log at the next start.
    // Called at most once, from any thread, with one line for a person; must not return. If empty
    // or if it returns, the line goes to stderr and the process aborts.
    std::function<void(const std::string& line)> fatal = nullptr;
    // Called from any thread, at most once a minute, while the store waits for a descriptor.
    std::function<void(const std::string& line)> note = nullptr;
    FileSystemLayer layer = nullptr;
};

struct StoreStatus {
    bool out_of_space = false;  // A flush or commit is waiting for space.
    std::uint64_t unflushed_bytes = 0;
    std::uint64_t files_bytes = 0;
    std::uint64_t flushes = 0;  // Since open.
    // In memory beside the unflushed ones: the block cache, and readers of open files.
    std::uint64_t cache_bytes = 0;
    std::uint64_t reader_bytes = 0;
    bool compacting = false;  // Or about to.
};

struct StoreError : Error {
    bool damaged = false;  // what is there cannot be trusted
};

struct StoreDamage {
    std::map<GroupId, std::string> sets;  // that cannot be read to their end, and why
    bool found = false;                   // also if it lies in what no set needs
};

class Store {
public:
    // Effect: opens or creates the database. Error: a line that says which directory and why.
    static tl::expected<std::unique_ptr<Store>, StoreError> open(const std::string& directory,
                                                                 const StoreOptions& options);
    // Both read a store that is not open, change nothing in it, and survive its damage. Error: not
    // even the list of its files can be read.
    static Result<StoreDamage> find_damage(const std::string& directory,
                                           std::span<const GroupId> sets);
    // Effect: a new store in `to` has these sets, durably. Also an error: damage, or no space.
    static Result<> salvage(const std::string& directory, std::span<const GroupId> sets,
                            const std::string& to, const StoreOptions& options);
    // Every Kv, reader and installer of it must be gone.
    ~Store();
    Store(const Store&) = delete;
    Store& operator=(const Store&) = delete;

    // The table of a set; at most one at a time per group. Keys and values are the caller's own.
    std::unique_ptr<state::Kv> kv(GroupId group);
    // Effect: appends the committed values of `keys`, which ascend, to `out`. They do not enter the
    // block cache. False: one is absent, and `out` is unspecified.
    [[nodiscard]] bool read_rows(GroupId group, std::span<const std::string> keys,
                                 std::string& out);

    // Effect: removes every key of the set and its applied index (the replica has left). Takes
    // effect with the next flush. Precondition: no Kv or installer of the group is in use.
    void erase_group(GroupId group);
    // Effect: the same durably, and the files are rewritten without the set, which may take long.
    // A segment of which it had less than an eighth stays.
    // Error: no space, or stop_waiting(); try again.
    Result<> free_group(GroupId group);
    // Effect: the same for the rows that the set has erased, now that a split has left it so many
    // slots. The store remembers the number, and does nothing if it is the same. Errors: as above,
    // or a reader still sees those rows; try again.
    Result<> shrink_group(GroupId group, std::uint32_t slots);
    // The sets whose tables hold an entry, ascending.
    [[nodiscard]] std::vector<GroupId> groups() const;
    // About how many bytes each set takes, in files, segments and memory. It may read the disk.
    [[nodiscard]] std::map<GroupId, std::uint64_t> group_bytes() const;
    // Effect: what was committed before the call is durable, and no file holds a value that had
    // been overwritten or erased by then. Every file is written anew, which may take long. Errors:
    // no space, stop_waiting(), or a reader keeps old values; try again. Segments stay as they
    // are, because nothing in them is sealed.
    Result<> rewrite_files();

    // The table of a set as it is now, at one commit. It keeps what is overwritten since from being
    // freed: do not hold it longer than a transfer takes.
    std::unique_ptr<state::SnapshotReader> snapshot_reader(GroupId group);
    // Takes a snapshot for a set. At most one at a time per group. It slows down while flushes or
    // compactions are behind, so that RocksDB does not stall the commits of other sets.
    std::unique_ptr<state::SnapshotInstaller> snapshot_installer(GroupId group);
    // The `meta` of the last snapshot installed for the set, durable with its table; empty: none.
    // A node that starts compares it with its log, which may not have been told of it.
    [[nodiscard]] std::string snapshot_meta(GroupId group) const;

    // Effect: what was committed before the call is durable when it returns. Error: no space, or
    // stop_waiting(); nothing is lost, try again.
    Result<> flush();
    // The same without waiting; flushed_applied() shows when it is done.
    void flush_async();
    // The applied index that survives a crash now (0: none).
    [[nodiscard]] Index flushed_applied(GroupId group) const;

    // Effect: the process is leaving: from now on nothing waits for space. A commit that finds none
    // returns without having happened (its writes stay in the batch of its Kv, applied() does not
    // move; the log has them all), an installer's add() and finish() and flush() fail. A
    // lack of descriptors is fatal from now on.
    void stop_waiting();

    [[nodiscard]] StoreStatus status() const;
    // Whether commits wait for space, or the next one would. It takes no lock.
    [[nodiscard]] bool commits_wait() const;
    // Returns another number than the call before if the store has worked since: it has scanned
    // rows, opened or written files, or is still looking for space. It takes no lock.
    [[nodiscard]] std::uint64_t pulse();

    struct Impl;  // In store.cc.

private:
    explicit Store(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace causeway::store
