// Gives memory back to the system when a storm of connections is over. Loop thread.
#pragma once

#include <cstdint>

#include "core/io/heap.h"
#include "core/io/timer.h"
#include "gateway/access/transport/admission.h"

namespace causeway::transport {

class HeapTrimmer {
public:
    HeapTrimmer(io::Loop& loop, const Admission& admission)
        : admission_(admission), timer_(loop, [this] { trim_if_calm(); }) {}

    // Counts a handshake that began or a connection that ended.
    void count() { ++churn_; }
    void end_turn() {
        if (churn_ >= kChurnMin && !timer_.active()) {
            wait();
        }
    }

private:
    // After so many handshakes and closed connections, the heap is worth trimming once it is calm.
    static constexpr std::uint64_t kChurnMin = 1024;
    static constexpr std::uint64_t kCalmMs = 1000;
    static constexpr std::uint64_t kCalmMax = 64;  // the most churn in kCalmMs that counts as calm

    void wait() {
        churn_seen_ = churn_;
        timer_.start(kCalmMs);
    }
    void trim_if_calm() {
        if (admission_.anybody_waits() || churn_ > churn_seen_ + kCalmMax) {
            wait();
            return;
        }
        churn_ = 0;
        io::trim_heap();
    }

    const Admission& admission_;
    io::Timer timer_;
    std::uint64_t churn_ = 0;       // since the heap was trimmed
    std::uint64_t churn_seen_ = 0;  // when the timer was started
};

}  // namespace causeway::transport
