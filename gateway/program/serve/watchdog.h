// Feeds the service manager's watchdog, but only while every thread that it watches turns: a hub in
// which one hangs is ended and started again. Admin loop, whose own turning the timer proves.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/io/timer.h"

namespace causeway::root {

class Watchdog {
public:
    // Has the task run, on any thread, once the loops behind it have turned.
    using Ping = std::function<void(io::Task)>;
    // Returns another number than the call before if its thread has moved since. It is for a
    // thread that may rightly take long to come to a ping.
    using Pulse = std::function<std::uint64_t()>;

    // `admin` outlives it, and it outlives the threads of the loops it watches.
    explicit Watchdog(io::Loop& admin);

    // Before start(). `name` is for the log. A loop has one ping under way at most.
    void watch(std::string name, Ping ping);
    void watch_pulse(std::string name, Pulse pulse);
    // Effect: feeds several times within `limit_ms`; with 0, never.
    void start(std::uint64_t limit_ms);

private:
    struct Watched {
        std::string name;
        Ping ping;  // It has either this or a pulse.
        Pulse pulse;
        std::optional<std::uint64_t> last_pulse = std::nullopt;
        bool silent = false;
    };

    void tick();
    [[nodiscard]] bool waits() const;

    io::Loop& admin_;
    std::vector<Watched> watched_;
    MonoMs asked_at_ = 0;
    io::Timer timer_;
};

}  // namespace causeway::root
