// Feeds the service manager's watchdog, but only while every loop turns: a hub in which one hangs
// is ended and started again. Admin loop, whose own turning the timer proves.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/io/timer.h"

namespace causeway::root {

class Watchdog {
public:
    // Has the task run, on any thread, once the loops behind it have turned.
    using Ping = std::function<void(io::Task)>;

    // `admin` outlives it, and it outlives the threads of the loops it watches.
    explicit Watchdog(io::Loop& admin);

    // Before start(). `name` is for the log. A loop has one ping under way at most.
    void watch(std::string name, Ping ping);
    // Effect: feeds several times within `limit_ms`; with 0, never.
    void start(std::uint64_t limit_ms);

private:
    struct Watched {
        std::string name;
        Ping ping;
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
