// The limits of the product in one run, and the sizes of its messages, drawn from the seed. Most
// are far below the product's own, so that a run of a few seconds crosses them (slow_ways.h counts
// it).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/client/streams.h"
#include "cluster/sets/set_replica.h"
#include "core/base/random.h"
#include "core/replica/replica.h"
#include "core/wal/types.h"

namespace causeway::sim {

// Most payloads hold only their id. The others are about as long as one of the limits, or as a half
// or a third of it, so that one message or a few end on either side of it.
struct PayloadSizes {
    std::vector<std::size_t> limits;
    std::uint64_t long_one_in = 0;  // 0: none is long
    std::uint64_t seed = 0;

    // The same for the same id, so that whoever gets the message can compare it.
    [[nodiscard]] std::string payload(std::uint64_t id) const;
    [[nodiscard]] std::size_t bytes_max() const;
};

// Limits of the state that a run may set low, so that it meets them.
struct NarrowLimits {
    std::uint64_t peer_messages_max = StateLimits{}.peer.messages_max;
    std::uint64_t peer_bytes_max = StateLimits{}.peer.bytes_max;
    std::uint64_t inbox_messages_max = 100'000;  // more than a run publishes
    std::uint64_t retained_max = StateLimits{}.retained.messages_max;
    std::uint64_t outbox_messages_max = StateLimits{}.outbox.messages_max;

    void put_into(StateLimits& limits) const;
};

// A node adds what is its own, such as ids and seeds, to these options.
struct Bounds {
    replica::ReplicaOptions replica;
    wal::LogOptions log;
    std::uint64_t kept_entries = 0;  // in the log, behind what is flushed
    replica::RingLimits ring;
    node::StreamsOptions streams;
    node::PeerChannelLimits exchange;
    PayloadSizes payloads;
    // A round trip to a follower may carry as little as one entry, or one row of a snapshot.
    bool narrow = false;

    [[nodiscard]] std::string text() const;
};

// `light`: for a run with few messages, which needs still smaller limits.
Bounds draw_bounds(Random& random, bool light, std::size_t command_bytes);

}  // namespace causeway::sim
