// What the program's log says of clients that are refused or too slow: from where, why and what to
// do. Of each cause one line, then at most one a minute with the number of those between, for all
// loops together. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "core/base/time.h"

namespace causeway::identity {

class RefusalLog {
public:
    // Takes one log line without a newline. Called on any thread.
    using Write = std::function<void(std::string_view line)>;
    explicit RefusalLog(Write write, std::uint64_t every_ms = 60'000)
        : write_(std::move(write)), every_ms_(every_ms) {}

    // Effect: counts the refusal, and logs it unless this cause was logged lately. `who` is the
    // device, or what the client calls itself; empty: not known. `remedy` may be empty.
    void refused(std::string_view host, std::string_view who, std::string_view cause,
                 std::string_view remedy, MonoMs now) {
        tell({"refused", host, who, cause, remedy}, now);
    }
    // Counts and logs, as refused() does, that a limit has kept a connected client from something.
    void limited(std::string_view host, std::string_view who, std::string_view cause,
                 std::string_view remedy, MonoMs now) {
        tell({"limited", host, who, cause, remedy}, now);
    }
    // Counts and logs, as refused() does, the closing of a client that was connected.
    void closed(std::string_view host, std::string_view who, std::string_view cause,
                std::string_view remedy, MonoMs now) {
        tell({"closed", host, who, cause, remedy}, now);
    }

private:
    struct Line {
        std::string_view verb;
        std::string_view host;
        std::string_view who;
        std::string_view cause;
        std::string_view remedy;
    };
    void tell(const Line& what, MonoMs now);

    // Throttles the causes that hash to it. In a rare collision, one cause waits a minute.
    struct Slot {
        std::atomic<MonoMs> quiet_until{0};
        std::atomic<std::uint64_t> unsaid{0};
    };

    Write write_;
    std::uint64_t every_ms_;
    std::array<Slot, 1024> slots_;
};

}  // namespace causeway::identity
