#include "rules/destination/deadline.h"

#include <poll.h>

namespace causeway::rules {

Deadline::Deadline(std::uint32_t timeout_ms, const std::atomic<bool>& stop)
    : timeout_(timeout_ms), stop_(stop) {
    renew();
}

void Deadline::renew() { end_ = std::chrono::steady_clock::now() + timeout_; }

bool Deadline::over() const { return stop_ || std::chrono::steady_clock::now() >= end_; }

bool Deadline::wait(int descriptor, short events) const {
    pollfd asked{descriptor, events, 0};
    while (!over()) {
        if (::poll(&asked, 1, kSliceMs) > 0) {
            return true;
        }
    }
    return false;
}

}  // namespace causeway::rules
