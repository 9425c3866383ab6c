// What a set holds of each kind of data that uses the pool of the disk
// (cluster/sets/disk_shares.h).
#pragma once

#include <cstdint>

namespace causeway::state {

// The bytes are counted as the limits count them, before the store compresses them.
struct DiskBytes {
    std::uint64_t inboxes = 0;
    std::uint64_t outboxes = 0;
    std::uint64_t streams = 0;
    std::uint64_t covers = 0;
    std::uint64_t ways = 0;
    std::uint64_t parked = 0;
    std::uint64_t queues = 0;  // with the parked messages
    // The part of `streams` that gives way when room is needed: records that every group has read,
    // of streams without a written retention.
    std::uint64_t spare = 0;

    friend bool operator==(const DiskBytes&, const DiskBytes&) = default;
};

}  // namespace causeway::state
