#include "gateway/access/auth/rate_book.h"

#include "core/base/hash.h"
#include "gateway/access/auth/quota.h"

namespace causeway::auth {

MonoMs RateBook::pay_within(const Quota* quota, Traffic sent, MonoMs now) {
    if (quota == nullptr || (quota->publish_rate_max == 0 && quota->publish_bytes_rate_max == 0)) {
        return 0;
    }
    const Traffic rates{quota->publish_rate_max, quota->publish_bytes_rate_max};
    return pay(hash64(quota->owner, rates.messages << 32U | rates.bytes),
               RateTimes::cost_of(sent, rates), now);
}

}  // namespace causeway::auth
