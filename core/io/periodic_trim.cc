#include "core/io/periodic_trim.h"

#include <malloc.h>

#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "core/io/heap.h"
#include "core/io/thread_name.h"

namespace causeway::io {

PeriodicTrim::PeriodicTrim(std::chrono::milliseconds period) {
    // A trim does not reach the free end of a thread's arena. Only free() shortens that, above a
    // threshold which malloc would raise to 64 MiB. Fixing one threshold fixes the other too.
    // With half of this, messages of 100 KB cause many times the page faults.
    constexpr int kThresholdBytes = 8 << 20;
    ::mallopt(M_TRIM_THRESHOLD, kThresholdBytes);  // NOLINT(concurrency-mt-unsafe): it locks
    ::mallopt(M_MMAP_THRESHOLD, kThresholdBytes);  // NOLINT(concurrency-mt-unsafe)
    thread_ = std::jthread([period](const std::stop_token& stop) {
        name_thread("heap-trim");
        std::mutex mutex;
        std::condition_variable_any stopped;
        std::unique_lock lock(mutex);
        while (!stopped.wait_for(lock, stop, period, [&stop] { return stop.stop_requested(); })) {
            trim_heap();
        }
    });
}

}  // namespace causeway::io
