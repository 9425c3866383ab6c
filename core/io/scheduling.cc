#include "core/io/scheduling.h"

#include <sched.h>

#include <charconv>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

namespace causeway::io {

bool LoadGauge::is_busy(std::uint64_t count, MonoMs now) {
    if (const MonoMs span_ms = now - counted_at_; span_ms >= kSpanMs) {
        if ((count - count_) * 1000 / span_ms >= kBusyPerS) {
            busy_until_ = now + kCalmMs;
        }
        count_ = count;
        counted_at_ = now;
    }
    return now < busy_until_;
}

Scheduling::Scheduling() : ours_(::sched_getscheduler(0) == SCHED_OTHER) {}

void Scheduling::set_busy(bool busy) {
    if (!ours_ || std::exchange(busy_, busy) == busy) {
        return;
    }
    const int from = busy ? SCHED_OTHER : SCHED_BATCH;
    const int to = busy ? SCHED_BATCH : SCHED_OTHER;
    const sched_param no_priority{};
    std::error_code error;
    for (std::filesystem::directory_iterator task("/proc/self/task", error), end;
         !error && task != end; task.increment(error)) {
        const std::string name = task->path().filename();
        pid_t thread = 0;
        std::from_chars(name.data(), name.data() + name.size(), thread);
        if (::sched_getscheduler(thread) == from) {
            ::sched_setscheduler(thread, to, &no_priority);  // A refusal only costs speed.
        }
    }
}

}  // namespace causeway::io
