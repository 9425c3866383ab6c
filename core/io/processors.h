// How much of the machine this process may use. A container sees all processors and all memory of
// its host, and is held to less by its control groups («cgroups(7)», versions 1 and 2). Any thread
// that may read small files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace causeway::io {

// Each limit is the lowest of the process's cgroup and its ancestors; nullopt if none sets it.
struct CgroupLimits {
    std::optional<double> processors;  // the CPU quota; it may be a fraction
    std::optional<std::uint64_t> memory_bytes;
    std::optional<std::uint64_t> threads{};
};

// `root` is put before the paths of /proc and of the mounts. What cannot be read is no limit.
[[nodiscard]] CgroupLimits cgroup_limits(const std::string& root = "");

// The processors that the process may run on, or the quota if that is less.
[[nodiscard]] double processor_share(const CgroupLimits& limits);

// How many threads can be busy at once: processor_share(), rounded up.
[[nodiscard]] unsigned usable_processors(const CgroupLimits& limits = cgroup_limits());

// The machine's memory, or the cgroup's limit if that is less.
[[nodiscard]] std::uint64_t usable_memory_bytes(const CgroupLimits& limits);

// The lower of the cgroup's limit on threads and the user's (RLIMIT_NPROC); 0: no limit.
[[nodiscard]] std::uint64_t usable_threads(const CgroupLimits& limits = cgroup_limits());

}  // namespace causeway::io
