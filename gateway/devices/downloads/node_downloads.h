// What the downloads of all loops of a node share: the cache, the rate, and the counters. Any
// thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>

#include "core/base/time.h"
#include "gateway/devices/downloads/block_cache.h"
#include "gateway/devices/downloads/refusal.h"

namespace causeway::downloads {

// Spaces the bytes that all loops send, so that they keep to a rate.
class Pacer {
public:
    // An idle node may send this far ahead, which also makes up for timers that fire late.
    static constexpr MonoMs kBurstMs = 10;
    // A timer is this late only if its loop is busy, or has waited for a processor.
    static constexpr MonoMs kLateMs = 2;
    static constexpr MonoMs kYieldMs = 1'000;

    // With a rate of 0 nobody waits.
    explicit Pacer(std::uint64_t bytes_a_second) : bytes_a_second_(bytes_a_second) {}

    // Counts bytes that a loop has sent. Returns the time from which it may send more.
    MonoMs pay(std::uint64_t bytes, MonoMs now);
    // A loop has waited for the time that pay() returned. If it is late, messages are delayed too,
    // so the rate is halved for kYieldMs.
    void on_timer(MonoMs due, MonoMs now);

private:
    std::uint64_t bytes_a_second_;
    std::mutex mutex_;
    std::uint64_t paid_until_us_ = 0;
    MonoMs yields_until_ = 0;
};

struct NodeDownloads {
    using Counter = std::atomic<std::uint64_t>;
    struct Traffic {
        Counter requests{0};
        Counter bytes{0};  // of files
    };

    NodeDownloads(std::uint64_t cache_bytes_max, std::uint64_t bytes_rate_max)
        : cache(cache_bytes_max), pacer(bytes_rate_max) {}

    // Precondition: the status is one of kRefusalStatuses.
    void count_refusal(int status);
    // In the text format of Prometheus.
    [[nodiscard]] std::string metrics() const;

    BlockCache cache;
    Pacer pacer;
    Traffic http;
    Traffic mqtt;
    std::array<Counter, kRefusalStatuses.size()> refusals{};
    Counter block_reads{0};
    Counter stalled{0};
    Counter connections{0};  // that get a file by HTTP now
};

}  // namespace causeway::downloads
