// Says what a set holds of each kind of data in the disk's pool (cluster/sets/disk_shares.h).
#pragma once

#include <cstdint>

namespace causeway::state {

// The bytes are counted as the limits count them, before the store compresses them.
struct DiskBytes {
    std::uint64_t inboxes = 0;
    std::uint64_t outboxes = 0;
    std::uint64_t streams = 0;
    std::uint64_t covers = 0;
    std::uint64_t peer_channels = 0;
    std::uint64_t parked = 0;
    std::uint64_t queues = 0;  // This includes the parked messages.
    // This part of `streams` may be deleted when space is short: the records that every group has
    // read, in streams without a configured retention.
    std::uint64_t deletable_stream_bytes = 0;

    friend bool operator==(const DiskBytes&, const DiskBytes&) = default;
};

}  // namespace causeway::state
