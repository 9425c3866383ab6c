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
    // Runs the task, on any thread, once the watched loops have each made a turn.
    using Ping = std::function<void(io::Task)>;
    // Returns a new number whenever its thread has made progress since the previous call. For a
    // thread that may rightly take long to answer a ping.
    using Pulse = std::function<std::uint64_t()>;

    // `admin` must outlive the watchdog, and the watchdog the threads of the loops that it watches.
    explicit Watchdog(io::Loop& admin);

    // Call before start(). `name` is for the log. A loop has at most one ping in flight.
    void watch(std::string name, Ping ping);
    void watch_pulse(std::string name, Pulse pulse);
    // Effect: feeds several times within `limit_ms`; with 0, never.
    void start(std::uint64_t limit_ms);

private:
    struct Watched {
        std::string name;
        Ping ping;  // Either `ping` or `pulse` is set.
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
