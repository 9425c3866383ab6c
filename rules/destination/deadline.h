// How long a destination may wait for its server. It belongs to the destination's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/io/loop.h"

namespace causeway::rules {

class Deadline {
public:
    // No wait may be longer than this without a look at over(), so that a hub stops in time.
    static constexpr int kSliceMs = 100;

    // `stop` must outlive the deadline.
    Deadline(std::uint32_t timeout_ms, const std::atomic<bool>& stop);

    // Effect: the time begins again. For a destination whose server has just made progress.
    void renew();
    // Whether the time has passed, or the hub is stopping.
    [[nodiscard]] bool over() const;
    // Effect: waits until poll() reports one of `events` or an error, and renews the time while the
    // socket makes progress in sending. False: the deadline is over.
    [[nodiscard]] bool wait(int descriptor, short events);
    // For a destination that waits by running a loop. Effect: renews the time if a socket of that
    // loop has made progress in sending since the last look. Returns whether it did.
    bool watch(io::Loop& loop);

private:
    bool note_unsent(std::size_t bytes);

    std::chrono::milliseconds timeout_;
    const std::atomic<bool>& stop_;
    std::chrono::steady_clock::time_point end_;
    std::chrono::steady_clock::time_point next_look_;
    std::size_t unsent_ = 0;
};

}  // namespace causeway::rules
