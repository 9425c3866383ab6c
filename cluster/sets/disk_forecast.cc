#include "cluster/sets/disk_forecast.h"

#include <algorithm>

#include "cluster/sets/disk_shares.h"

namespace causeway::node {

void DiskForecast::measure(const state::DiskBytes& held, std::uint64_t pool_bytes,
                           std::uint64_t free_bytes, MonoMs now) {
    constexpr MonoMs kSampleMs = 5'000;
    constexpr MonoMs kWindowMs = 120'000;
    constexpr double kLongestMs = 1e15;
    const std::uint64_t bytes = sum_of(held);
    // A set that is loaded or installed appears at once, and that is no growth.
    if (!samples_.empty() && capacity_.held_bytes == 0 && bytes > pool_bytes / 8) {
        samples_.clear();
    }
    if (samples_.empty() || now - samples_.back().at >= kSampleMs) {
        samples_.push_back({now, bytes});
    }
    while (now - samples_.front().at > kWindowMs) {
        samples_.pop_front();
    }
    capacity_ = {held, bytes, pool_bytes,
                 std::min(pool_bytes - std::min(pool_bytes, bytes), free_bytes)};
    if (const Sample& first = samples_.front(); bytes > first.bytes && now > first.at) {
        const double per_ms =
            static_cast<double>(bytes - first.bytes) / static_cast<double>(now - first.at);
        capacity_.lasts_ms = static_cast<MonoMs>(
            std::min(static_cast<double>(capacity_.left_bytes) / per_ms, kLongestMs));
    }
}

}  // namespace causeway::node
