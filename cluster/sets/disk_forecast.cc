#include "cluster/sets/disk_forecast.h"

#include <algorithm>

#include "cluster/sets/disk_shares.h"

namespace causeway::node {

void DiskForecast::add_sample(const state::DiskBytes& held, std::uint64_t pool_bytes,
                              std::uint64_t free_bytes, MonoMs now) {
    constexpr MonoMs kSampleMs = 5'000;
    constexpr MonoMs kWindowMs = 120'000;
    constexpr double kLongestMs = 1e15;
    const std::uint64_t bytes = total_backlog_bytes(held);
    // Loading a set or installing a snapshot makes the backlog jump, which is not growth.
    if (!backlog_size_samples_.empty() && capacity_.used_bytes == 0 && bytes > pool_bytes / 8) {
        backlog_size_samples_.clear();
    }
    if (backlog_size_samples_.empty() || now - backlog_size_samples_.back().at >= kSampleMs) {
        backlog_size_samples_.push_back({now, bytes});
    }
    while (now - backlog_size_samples_.front().at > kWindowMs) {
        backlog_size_samples_.pop_front();
    }
    capacity_ = {held, bytes, pool_bytes,
                 std::min(pool_bytes - std::min(pool_bytes, bytes), free_bytes)};
    if (const BacklogSizeSample& first = backlog_size_samples_.front();
        bytes > first.bytes && now > first.at) {
        const double per_ms =
            static_cast<double>(bytes - first.bytes) / static_cast<double>(now - first.at);
        capacity_.until_full_ms = static_cast<MonoMs>(
            std::min(static_cast<double>(capacity_.left_bytes) / per_ms, kLongestMs));
    }
}

}  // namespace causeway::node
