// How long a destination may wait for its server. It belongs to the destination's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace causeway::rules {

class Deadline {
public:
    // No wait may be longer than this without a look at over(), so that a hub stops in time.
    static constexpr int kSliceMs = 100;

    // `stop` outlives it.
    Deadline(std::uint32_t timeout_ms, const std::atomic<bool>& stop);

    // Effect: the time begins again. For a destination whose server has just made progress.
    void renew();
    // The time has passed, or the hub stops.
    [[nodiscard]] bool over() const;
    // Effect: waits until poll() reports one of `events` or an error. False: it is over.
    [[nodiscard]] bool wait(int descriptor, short events) const;

private:
    std::chrono::milliseconds timeout_;
    const std::atomic<bool>& stop_;
    std::chrono::steady_clock::time_point end_;
};

}  // namespace causeway::rules
