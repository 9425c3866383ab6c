// What the Kafka connections of one loop have in common. This module does what each request asks
// (docs/kafka.md), and has no socket. Its timers are those of the partitions::Client.
// Deterministic; the loop's thread only.
#pragma once

#include <cstddef>

#include "gateway/streams/client/client.h"
#include "gateway/streams/kafka/budgets.h"
#include "gateway/streams/kafka/counters.h"

namespace causeway::broker {

struct Options {
    // The segments of the log are sized by it, so a larger batch than Kafka's default must fit it.
    std::size_t packet_bytes_max = 1U << 20;
};

inline constexpr std::size_t kLoopBytesMax = 128U << 20;

// It must outlive its connections. The client must outlive it, and get no events after its end.
struct Broker {
    Broker(partitions::Client& client, const Options& given) : streams(client), options(given) {}

    partitions::Client& streams;
    Options options;
    Counters counters{};
    // The hub had no room for another stream. Each refresh of metadata would try again.
    MonoMs no_creation_until = 0;
    Room room{streams.calls, kLoopBytesMax};
    Turns turns{streams.calls};
};

}  // namespace causeway::broker
