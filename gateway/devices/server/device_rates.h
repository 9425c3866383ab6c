// The accounts of the rates of all devices and owners on this node. Only one that has a rate, and
// has published faster than that a moment ago, takes up memory. Shared by the gateway loops.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include <absl/container/flat_hash_map.h>

#include "gateway/access/auth/rate_book.h"
#include "gateway/access/identity/quota_hits.h"

namespace causeway::net {

class DeviceRates final : public auth::RateBook {
public:
    MonoMs pay(std::uint64_t account, const auth::RateTimes& cost, MonoMs now) override {
        Part& part = parts_[(account >> 1U) % parts_.size()];
        const std::lock_guard lock(part.mutex);
        if (part.accounts.size() >= part.sweep_at) {
            absl::erase_if(part.accounts, [now](const auto& one) {
                return one.second.latest_ns() <= now * auth::kNsOfMs;
            });
            part.sweep_at = std::max(kSweepAtMin, 2 * part.accounts.size());
        }
        return part.accounts[account].pay(cost, now);
    }
    void count_hit(const std::string& owner) override { hits_.add(owner); }
    [[nodiscard]] identity::QuotaHits::ByOwner hits() const override { return hits_.all(); }

private:
    static constexpr std::size_t kSweepAtMin = 64;
    struct Part {
        std::mutex mutex;
        absl::flat_hash_map<std::uint64_t, auth::RateTimes> accounts;
        std::size_t sweep_at = kSweepAtMin;  // Accounts that are paid for go at this size.
    };
    std::array<Part, 64> parts_;
    identity::QuotaHits hits_;
};

}  // namespace causeway::net
