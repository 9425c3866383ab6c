// Lets the apply thread send beats during one call that takes seconds, such as the write of a very
// large batch. Gateways would otherwise take the set for lost, and close its clients.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>

#include <absl/functional/function_ref.h>

namespace causeway::replica {

// Effect: `work` runs on another thread, and has ended on return. Meanwhile this thread calls
// `beat` every 100 ms, but for at most a minute, so that a disk that hangs is still noticed.
inline void call_with_beats(absl::FunctionRef<void()> work, absl::FunctionRef<void()> beat) {
    constexpr int kBeatsMax = 600;
    std::mutex mutex;
    std::condition_variable ended;
    bool done = false;
    std::thread worker;
    try {
        worker = std::thread([&] {
            work();
            const std::lock_guard lock(mutex);
            done = true;
            ended.notify_one();
        });
    } catch (const std::system_error&) {
        work();
        return;
    }
    const auto is_done = [&] {
        std::unique_lock lock(mutex);
        return ended.wait_for(lock, std::chrono::milliseconds(100), [&] { return done; });
    };
    for (int beats = 0; beats < kBeatsMax && !is_done(); ++beats) {
        beat();
    }
    worker.join();
}

}  // namespace causeway::replica
