#include "rules/destination/deadline.h"

#include <poll.h>

#include "core/io/unsent.h"

namespace causeway::rules {

Deadline::Deadline(std::uint32_t timeout_ms, const std::atomic<bool>& stop)
    : timeout_(timeout_ms), stop_(stop) {
    renew();
}

void Deadline::renew() { end_ = std::chrono::steady_clock::now() + timeout_; }

bool Deadline::over() const { return stop_ || std::chrono::steady_clock::now() >= end_; }

bool Deadline::wait(int descriptor, short events) {
    pollfd asked{descriptor, events, 0};
    while (!over()) {
        if (::poll(&asked, 1, kSliceMs) > 0) {
            if ((asked.revents & POLLOUT) != 0) {
                renew();
            }
            return true;
        }
        note_unsent(io::unsent_bytes(descriptor));
    }
    return false;
}

bool Deadline::watch(io::Loop& loop) {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_look_) {
        return false;
    }
    next_look_ = now + std::chrono::milliseconds(kSliceMs / 2);
    return note_unsent(io::unsent_bytes(loop));
}

bool Deadline::note_unsent(std::size_t bytes) {
    // The kernel of a server that has hung still acknowledges pings.
    constexpr std::size_t kPingsBytesMax = 256;
    const bool carried = unsent_ > kPingsBytesMax && bytes < unsent_;
    unsent_ = bytes;
    if (carried) {
        renew();
    }
    return carried;
}

}  // namespace causeway::rules
