// The machine's clocks behind the Clock port. Called by every driver, on any thread.
#include "core/io/clock.h"

#include <algorithm>
#include <ctime>

namespace causeway::io {
namespace {

std::uint64_t read_ms(clockid_t clock) {
    timespec now{};
    ::clock_gettime(clock, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1000 +
           static_cast<std::uint64_t>(now.tv_nsec) / 1'000'000;
}

}  // namespace

MonoMs boot_ms() { return read_ms(CLOCK_BOOTTIME); }

std::uint64_t boot_us() {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000 +
           static_cast<std::uint64_t>(now.tv_nsec) / 1000;
}

// Subtracting whole milliseconds would give two calls different results.
std::uint64_t boot_date_ms() {
    timespec wall{};
    ::clock_gettime(CLOCK_REALTIME, &wall);
    const std::uint64_t wall_us = static_cast<std::uint64_t>(wall.tv_sec) * 1'000'000 +
                                  static_cast<std::uint64_t>(wall.tv_nsec) / 1000;
    return (wall_us - std::min(wall_us, boot_us())) / 1000;
}

MonoMs SystemClock::mono_ms() const { return boot_ms(); }

std::uint64_t SystemClock::wall_ms() const { return read_ms(CLOCK_REALTIME); }

}  // namespace causeway::io
