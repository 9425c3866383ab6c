// What devices have used of their rates, whichever connection they came by. So a device that
// connects for each message keeps to its rate too. gateway/devices/server implements the port.
#pragma once

#include <algorithm>
#include <cstdint>

namespace causeway::session {

// Microseconds, for each of the two rates: what a publish costs, or the time by which all publishes
// so far are paid for.
struct RateTimes {
    std::uint64_t messages_us = 0;
    std::uint64_t bytes_us = 0;

    void pay(const RateTimes& cost, std::uint64_t now_us) {
        messages_us = std::max(messages_us, now_us) + cost.messages_us;
        bytes_us = std::max(bytes_us, now_us) + cost.bytes_us;
    }
    [[nodiscard]] std::uint64_t latest_us() const { return std::max(messages_us, bytes_us); }
};

class RateBook {
public:
    virtual ~RateBook() = default;
    // Effect: charges the account. Returns the time by which it is paid for. Any thread.
    virtual std::uint64_t pay(std::uint64_t account, const RateTimes& cost,
                              std::uint64_t now_us) = 0;
};

}  // namespace causeway::session
