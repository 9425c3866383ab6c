// How often each owner was refused or delayed by one of its quotas at this node. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "gateway/access/auth/quota.h"

namespace causeway::identity {

class QuotaHits {
public:
    using ByOwner = std::map<std::string, std::uint64_t>;

    // Owners come and go, so all counts begin anew at four times as many as can have quotas.
    void add(const std::string& owner) {
        const std::lock_guard lock(mutex_);
        if (hits_.size() >= 4 * auth::kQuotasMax && !hits_.contains(owner)) {
            hits_.clear();
        }
        ++hits_[owner];
    }
    [[nodiscard]] ByOwner all() const {
        const std::lock_guard lock(mutex_);
        return hits_;
    }

private:
    mutable std::mutex mutex_;
    ByOwner hits_;
};

}  // namespace causeway::identity
