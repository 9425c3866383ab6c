// The segments of a store: files that only grow, and hold the large batches of all its sets in the
// order of their commits (docs/decisions/0050). This class knows nothing of the rows that point
// into them. Any thread.
#pragma once

#include <rocksdb/file_system.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>

#include "core/store/extent_fields.h"
#include "core/store/store.h"

namespace causeway::store {

class SegmentFiles {
public:
    // Batches that were moved out of an emptied segment are kept apart from new batches.
    enum class Age : std::uint8_t { kNew, kMoved };
    using Sizes = std::map<std::uint64_t, std::uint64_t>;  // by the number of the segment

    struct Appended {
        std::uint64_t segment = 0;
        std::uint64_t offset = 0;
        std::shared_ptr<void> hold;  // Keep it until the rows are written.
    };

    // While a Pin lives, no segment is removed that a row pointed into since the Pin was made.
    class Pin {
    public:
        explicit Pin(SegmentFiles& files);
        ~Pin();
        Pin(const Pin&) = delete;
        Pin& operator=(const Pin&) = delete;
        // Effect: this Pin does not keep segments that are begun from now on.
        void exclude_later_segments();

    private:
        SegmentFiles& files_;
        std::uint64_t tick_ = 0;
    };

    SegmentFiles(Store::Impl& impl, std::string directory);
    // The segments' share of StoreOptions::open_files_max.
    [[nodiscard]] static int readers_max(const StoreOptions& options);
    // Effect: takes over the segments that `needed` names, and removes all others. Error:
    // corruption, if one is missing or shorter; nothing was removed then.
    rocksdb::Status load(const Sizes& needed);

    // Effect: writes the values one after the other into one segment. Error: that of the disk.
    rocksdb::Status append(Age age, std::span<const std::string_view> values, Appended& where);
    // Effect: all appended bytes are durable, and the files' names with the directory's next sync.
    // A failure ends the process, because the kernel may have dropped the pages.
    void sync();

    // Effect: the disk begins to read all extents at once. Precondition, also of read(): a Pin.
    void prefetch(std::span<const Extent> extents);
    // Effect: appends the extents' bytes to `out`. A wrong checksum ends the process.
    void read(std::span<const Extent> extents, std::string& out);

    // Reads from a store that may be damaged. Effect: `out` is the extent's bytes, unless it fails.
    rocksdb::Status try_read(const Extent& extent, std::string& out) const;

    // The sizes of the segments that are not retired.
    [[nodiscard]] Sizes sizes() const;
    [[nodiscard]] std::uint64_t total_bytes() const;
    [[nodiscard]] std::uint64_t free_disk_bytes() const;
    // Effect: the segment takes no more batches. False: rows that point into it are yet unwritten.
    bool close(std::uint64_t segment);
    // Precondition: the segment is closed, and no row points into it, not even after a crash.
    void retire(std::uint64_t segment);
    // Effect: removes the retired segments that no Pin keeps. False: some are left.
    bool remove_retired();

private:
    struct Segment {
        std::uint64_t bytes = 0;
        std::weak_ptr<void> hold;
        std::uint64_t retired_at = 0;  // a tick; 0: not retired
    };
    // The segment that is being written. `file` changes only under both locks.
    struct Tail {
        std::mutex append_mutex;
        std::mutex sync_mutex;
        std::shared_ptr<rocksdb::FSWritableFile> file;
        std::uint64_t segment = 0;
        std::uint64_t bytes = 0;
        std::string gathered;
    };
    struct Reader {
        std::shared_ptr<rocksdb::FSRandomAccessFile> file;
        std::uint64_t used_at = 0;  // a tick
    };

    [[nodiscard]] std::string path_of(std::uint64_t segment) const;
    [[nodiscard]] rocksdb::FileSystem& disk() const;
    rocksdb::Status begin_segment(Tail& tail);
    void end_segment(Tail& tail);
    std::shared_ptr<rocksdb::FSRandomAccessFile> reader_of(std::uint64_t segment);

    Store::Impl& impl_;
    const std::string directory_;
    std::array<Tail, 2> tails_;  // by Age
    mutable std::mutex mutex_;   // Guards the rest. Nobody waits for the disk under it.
    std::map<std::uint64_t, Segment> segments_;
    std::map<std::uint64_t, Reader> readers_;
    std::map<std::uint64_t, std::uint64_t> pins_;  // by a Pin's tick: the newest segment it keeps
    std::uint64_t newest_ = 0;
    std::uint64_t ticks_ = 0;
};

}  // namespace causeway::store
