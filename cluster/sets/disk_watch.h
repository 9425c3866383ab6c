// Decides whether this node's disk is too full for publishes, and what the program's log says of
// that. Only a lack of space is a reason to refuse: while the write-ahead log's next segment is
// being made, appends and their answers just wait.
//
// Deterministic; core loop.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/wal/writer.h"

namespace causeway::node {

class DiskWatch {
public:
    // The disk counts as full from below `reserve_bytes` of free space until twice as much is free.
    DiskWatch(std::uint64_t reserve_bytes, std::uint64_t segment_bytes)
        : reserve_bytes_(reserve_bytes), wal_segment_bytes_(segment_bytes) {}

    // Takes a measurement; `free_bytes` nullopt: it failed, and the last value stays. Returns a
    // line for the program's log, if any: when the disk becomes full, every minute while it is, and
    // when it recovers. What recurs within a minute is not told again. `store_waits`: the store
    // takes no commit until it finds space.
    std::optional<std::string> update_free_space(std::optional<std::uint64_t> free_bytes,
                                                 const wal::WriterStatus& log, MonoMs now,
                                                 bool store_waits = false);

    [[nodiscard]] bool is_disk_low() const { return refusing_publishes_; }
    // Returns whether the disk is nearly full. The largest backlogs then refuse more, if they can.
    [[nodiscard]] bool is_nearly_full() const { return nearly_full_; }
    // Returns whether a snapshot may arrive. It leaves half of the reserve for the work that frees
    // space. `unwritten_bytes` are those that the store has yet to write.
    [[nodiscard]] bool has_space_for_snapshot_chunks(std::uint64_t unwritten_bytes) const {
        return free_bytes_ > reserve_bytes_ / 2 + unwritten_bytes;
    }
    [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }

private:
    std::uint64_t reserve_bytes_;
    std::uint64_t wal_segment_bytes_;
    std::uint64_t free_bytes_ = std::numeric_limits<std::uint64_t>::max();
    bool refusing_publishes_ = false;
    bool nearly_full_ = false;
    bool last_line_said_full_ = false;
    std::optional<MonoMs> last_log_line_at_;
};

}  // namespace causeway::node
