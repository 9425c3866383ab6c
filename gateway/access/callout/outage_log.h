// What the program's log says of the HTTP callback, for all loops together: that it gives no answer
// and why, at most once a minute, and that it answers again. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"

namespace causeway::callout {

class OutageLog {
public:
    // Takes one log line without a newline. Called on any thread.
    using Write = std::function<void(std::string_view line)>;
    explicit OutageLog(Write write, std::uint64_t every_ms = 60'000)
        : write_(std::move(write)), every_ms_(every_ms) {}

    // Effect: logs why the callback gave no answer, unless a line was logged lately.
    void failed(const std::string& why, MonoMs now);
    // Effect: if a failure was logged, logs that the outage is over.
    void answered();

private:
    Write write_;
    std::uint64_t every_ms_;
    std::atomic<MonoMs> quiet_until_{0};
    std::atomic<bool> failing_{false};
};

}  // namespace causeway::callout
