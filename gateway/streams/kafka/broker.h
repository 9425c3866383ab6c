// What the Kafka connections of one loop have in common. This module does what each request asks
// (docs/apps/kafka.md), and has no socket. Its timers are those of the partitions::Client.
// Deterministic; the loop's thread only.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "gateway/streams/client/client.h"
#include "gateway/streams/kafka/budgets.h"
#include "gateway/streams/kafka/counters.h"

namespace causeway::broker {

struct Options {
    // The log's segments are sized by this limit, so a batch above Kafka's default must fit it.
    std::size_t packet_bytes_max = 1U << 20;
};

inline constexpr std::size_t kLoopBytesMax = 128U << 20;

// A Broker must outlive its connections. `client` must outlive it, and get no events after its end.
struct Broker {
    Broker(partitions::Client& client, const Options& given) : streams(client), options(given) {}

    partitions::Client& streams;
    Options options;
    Counters counters{};
    // By owner. Set when it can have no more streams, or each refresh of metadata would try again.
    std::map<std::string, MonoMs> no_creation_until{};
    Room room{streams.calls, kLoopBytesMax};
    Turns turns{streams.calls};
};

}  // namespace causeway::broker
