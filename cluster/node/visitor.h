// A thread that has work for the core loop, and takes the loop's turn itself rather than wake it
// (docs/decisions/0036). A visit holds up the thread's own work, so after a long one it leaves the
// core to its thread for a while: under heavy load the threads work side by side.
//
// Each thread has its own.
#pragma once

#include <chrono>

#include <absl/functional/function_ref.h>

namespace causeway::node {

class Visitor {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr auto kLong = std::chrono::milliseconds(2);
    static constexpr int kRestPerLong = 4;  // Long visits take a fifth of the time at most.

    // Effect: calls `visit` and returns what it does. False without a call while it rests.
    bool attempt(absl::FunctionRef<bool()> visit) {
        const Clock::time_point began = Clock::now();
        if (rests(began)) {
            return false;
        }
        const bool done = visit();
        note(began, Clock::now());
        return done;
    }

    [[nodiscard]] bool rests(Clock::time_point now) const { return now < rests_until_; }
    void note(Clock::time_point began, Clock::time_point ended) {
        if (ended - began > kLong) {
            rests_until_ = ended + kRestPerLong * (ended - began);
        }
    }

private:
    Clock::time_point rests_until_;
};

}  // namespace causeway::node
