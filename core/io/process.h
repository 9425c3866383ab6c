// What the kernel counts of this process. Any thread that may read small files.
#pragma once

#include <cstdint>
#include <optional>

namespace causeway::io {

// A value that /proc does not give is 0.
struct ProcessStatus {
    std::uint64_t started_ms = 0;  // since 1970
    std::uint64_t processor_us = 0;
    std::uint64_t resident_bytes = 0;
    std::uint64_t virtual_bytes = 0;
    std::uint64_t threads = 0;
    std::uint64_t descriptors_max = 0;
};

[[nodiscard]] ProcessStatus process_status();

// The time that all threads have run, in the program and in the kernel.
[[nodiscard]] std::uint64_t processor_time_us();

// Counts the open descriptors, but never takes long. Before Linux 6.2 they must be counted one by
// one, and the result is nullopt if there are more than 20,000.
[[nodiscard]] std::optional<std::uint64_t> open_descriptors_quickly();

}  // namespace causeway::io
