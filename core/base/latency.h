// How long something took, counted in fixed buckets for a histogram of Prometheus. Plain data: one
// thread counts, and hands out copies. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace causeway {

struct LatencyCounts {
    static constexpr std::array<std::uint32_t, 17> kBoundsUs = {
        50,     100,     250,     500,     1'000,     2'500,     5'000,     10'000,    25'000,
        50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

    void add(std::uint64_t took_us) {
        std::size_t bucket = 0;
        while (bucket < kBoundsUs.size() && took_us > kBoundsUs[bucket]) {
            ++bucket;
        }
        ++counts[bucket];
        sum_us += took_us;
    }
    void add(const LatencyCounts& other) {
        for (std::size_t i = 0; i < counts.size(); ++i) {
            counts[i] += other.counts[i];
        }
        sum_us += other.sum_us;
    }

    // counts[i] has the times in (kBoundsUs[i - 1], kBoundsUs[i]]. The last has no upper bound.
    std::array<std::uint64_t, kBoundsUs.size() + 1> counts{};
    std::uint64_t sum_us = 0;
};

}  // namespace causeway
