#include "core/io/process.h"

#include <sys/resource.h>
#include <sys/stat.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "core/io/clock.h"
#include "core/io/text_file.h"

namespace causeway::io {
namespace {

const std::uint64_t kProcessStartedMs = SystemClock().wall_ms();

// Of a line such as "VmRSS:   1234 kB".
std::uint64_t number_in_status(const std::string& status, std::string_view name) {
    const std::size_t at = status.find(name);
    return at == std::string::npos ? 0 : std::strtoull(&status[at + name.size()], nullptr, 10);
}

}  // namespace

ProcessStatus process_status() {
    const std::string status = read_text("/proc/self/status", std::size_t{1} << 20).value_or("");
    rlimit descriptors{};
    ::getrlimit(RLIMIT_NOFILE, &descriptors);
    return {.started_ms = kProcessStartedMs,
            .processor_us = processor_time_us(),
            .resident_bytes = number_in_status(status, "\nVmRSS:") * 1024,
            .virtual_bytes = number_in_status(status, "\nVmSize:") * 1024,
            .threads = number_in_status(status, "\nThreads:"),
            .descriptors_max = descriptors.rlim_cur};
}

std::uint64_t processor_time_us() {
    timespec used{};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return static_cast<std::uint64_t>(used.tv_sec) * 1'000'000 +
           static_cast<std::uint64_t>(used.tv_nsec) / 1000;
}

std::optional<std::uint64_t> open_descriptors_quickly() {
    constexpr std::uint64_t kCountedMax = 20'000;
    if (struct stat folder{}; ::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0) {
        return static_cast<std::uint64_t>(folder.st_size);
    }
    std::uint64_t count = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator at("/proc/self/fd", error), end;
         !error && at != end && count <= kCountedMax; at.increment(error)) {
        ++count;
    }
    // One was the listing's own.
    return error || count == 0 || count > kCountedMax ? std::nullopt : std::optional(count - 1);
}

}  // namespace causeway::io
