// The accounts of the rates of all devices on this node. Only a device that has a rate, and has
// published faster than that a moment ago, takes up memory. Shared by the gateway loops.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include <absl/container/flat_hash_map.h>

#include "gateway/devices/session/rate_book.h"

namespace causeway::net {

class DeviceRates final : public session::RateBook {
public:
    std::uint64_t pay(std::uint64_t account, const session::RateTimes& cost,
                      std::uint64_t now_us) override {
        Part& part = parts_[(account >> 1U) % parts_.size()];
        const std::lock_guard lock(part.mutex);
        if (part.accounts.size() >= part.sweep_at) {
            absl::erase_if(part.accounts,
                           [now_us](const auto& one) { return one.second.latest_us() <= now_us; });
            part.sweep_at = std::max(kSweepAtMin, 2 * part.accounts.size());
        }
        session::RateTimes& paid = part.accounts[account];
        paid.pay(cost, now_us);
        return paid.latest_us();
    }

private:
    static constexpr std::size_t kSweepAtMin = 64;
    struct Part {
        std::mutex mutex;
        absl::flat_hash_map<std::uint64_t, session::RateTimes> accounts;
        std::size_t sweep_at = kSweepAtMin;  // Accounts that are paid for go at this size.
    };
    std::array<Part, 64> parts_;
};

}  // namespace causeway::net
