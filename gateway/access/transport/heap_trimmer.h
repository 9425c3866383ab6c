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

    // A handshake began, or a connection ended.
    void count() { ++churn_; }
    void end_turn() {
        if (churn_ >= kChurnMin && !timer_.active()) {
            wait();
        }
    }

private:
    // So many handshakes and ends leave a heap worth trimming, when they are over.
    static constexpr std::uint64_t kChurnMin = 1024;
    static constexpr std::uint64_t kCalmMs = 1000;
    static constexpr std::uint64_t kCalmMax = 64;  // of them while it is calm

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
