// Whether this node has room for what is published to it, and what the program's log says of that.
// Only a lack of space is a reason to refuse: while the write-ahead log's next segment is being
// made, appends wait, and with them whoever is not answered.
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
    // Room ends below `reserve_bytes` of free space and is back at twice as much.
    DiskWatch(std::uint64_t reserve_bytes, std::uint64_t segment_bytes)
        : reserve_bytes_(reserve_bytes), segment_bytes_(segment_bytes) {}

    // Effect: takes what is seen now; nullopt for `free_bytes`: it could not be asked for, and what
    // was seen last stays. Returns what the program's log should say: when room ends, every minute
    // while there is none, and when it is back; nullopt: nothing. What comes again within a minute
    // is not told again. `store_waits`: the store takes no commit until it finds space.
    std::optional<std::string> look(std::optional<std::uint64_t> free_bytes,
                                    const wal::WriterStatus& log, MonoMs now,
                                    bool store_waits = false);

    [[nodiscard]] bool low() const { return low_; }
    [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }

private:
    std::uint64_t reserve_bytes_;
    std::uint64_t segment_bytes_;
    std::uint64_t free_bytes_ = std::numeric_limits<std::uint64_t>::max();
    bool low_ = false;
    bool told_ = false;  // the last line said that there is no room
    std::optional<MonoMs> told_at_;
};

}  // namespace causeway::node
