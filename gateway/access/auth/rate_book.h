// What devices and owners have used of their rates, whichever connection they came by. So one that
// connects for each message keeps to its rate too. gateway/devices/server implements the port.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "core/base/time.h"

namespace causeway::auth {

struct Quota;

inline constexpr std::uint64_t kNsOfMs = 1'000'000;
inline constexpr std::uint64_t kNsOfSecond = 1'000 * kNsOfMs;

// Messages and their bytes: what is published, or what may be in a second, where 0 is no limit.
struct Traffic {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};

// Nanoseconds, for each of the two rates: what a publish costs, or the time by which all publishes
// so far are paid for.
struct RateTimes {
    std::uint64_t messages_ns = 0;
    std::uint64_t bytes_ns = 0;

    static RateTimes cost_of(Traffic sent, Traffic rates) {
        return {rates.messages == 0 ? 0 : sent.messages * kNsOfSecond / rates.messages,
                rates.bytes == 0 ? 0 : sent.bytes * kNsOfSecond / rates.bytes};
    }
    // Effect: charges the cost. Returns how long the payer must wait before it publishes again. It
    // may be a second ahead of its payments.
    MonoMs pay(const RateTimes& cost, MonoMs now) {
        const std::uint64_t now_ns = now * kNsOfMs;
        messages_ns = std::max(messages_ns, now_ns) + cost.messages_ns;
        bytes_ns = std::max(bytes_ns, now_ns) + cost.bytes_ns;
        const std::uint64_t ahead_ns = latest_ns() - now_ns;
        return (ahead_ns - std::min(ahead_ns, kNsOfSecond) + kNsOfMs - 1) / kNsOfMs;
    }
    [[nodiscard]] std::uint64_t latest_ns() const { return std::max(messages_ns, bytes_ns); }
};

class RateBook {
public:
    virtual ~RateBook() = default;
    // As RateTimes::pay(), for an account. Any thread.
    virtual MonoMs pay(std::uint64_t account, const RateTimes& cost, MonoMs now) = 0;
    // The same for the owner of a quota; null: there is none. Other rates begin a new account.
    MonoMs pay_within(const Quota* quota, Traffic sent, MonoMs now);
    // The doors count here whom they have refused or delayed for a quota.
    virtual void count_hit(const std::string& owner) = 0;
    [[nodiscard]] virtual std::map<std::string, std::uint64_t> hits() const = 0;
};

}  // namespace causeway::auth
