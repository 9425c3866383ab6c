// How the kernel schedules this process. A thread that is woken usually takes the core from the one
// that runs, which is the quickest way for one message. Under load it splits the work into many
// small batches, and SCHED_BATCH, which lets the running thread go on, gets more done
// (docs/decisions/0036). One thread uses an instance.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace causeway::io {

// Pure: whether the process counts as busy, from a count of messages that only rises.
class LoadGauge {
public:
    static constexpr MonoMs kSpanMs = 50;
    static constexpr std::uint64_t kBusyPerS = 10'000;
    static constexpr MonoMs kCalmMs = 1'000;  // how long the state lasts after a busy span

    [[nodiscard]] bool is_busy(std::uint64_t count, MonoMs now);

private:
    std::uint64_t count_ = 0;
    MonoMs counted_at_ = 0;
    MonoMs busy_until_ = 0;
};

class Scheduling {
public:
    Scheduling();
    ~Scheduling() { set_busy(false); }
    Scheduling(const Scheduling&) = delete;
    Scheduling& operator=(const Scheduling&) = delete;

    // Effect: all threads of the process run under SCHED_BATCH, or under the default policy again.
    // Nothing changes if the process was started under another policy, or may not change it.
    void set_busy(bool busy);

private:
    bool ours_;  // The process was started under the default policy.
    bool busy_ = false;
};

}  // namespace causeway::io
