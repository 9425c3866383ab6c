// When the CAs and the revocation lists end by which a context verifies its clients, for alarms and
// metrics. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "certs/context.h"

namespace causeway::certs {

inline constexpr std::size_t kTrustEndsMax = 64;

// The end of a CA, or of its revocation list. Times are in seconds since 1970.
struct TrustEnd {
    std::string ca;  // its subject
    std::int64_t ends_s = 0;
    // Before this, a successor is not due yet, so the end is no cause for a warning.
    std::int64_t late_from_s = std::numeric_limits<std::int64_t>::min();
    bool locks_out = true;  // Clients are refused after the end.
};

// Both return the kTrustEndsMax that end first, in that order, and one for each subject.

// A CA that has a successor of its name does not count, nor one that has ended beside others.
[[nodiscard]] std::vector<TrustEnd> ends_of_authorities(SslContext* context, std::int64_t now_s);
// A list is late in the last quarter of its time, and at most for 30 days. One that is fetched is
// late only in the last twentieth, because some CAs publish its successor no earlier.
[[nodiscard]] std::vector<TrustEnd> ends_of_lists(SslContext* context, std::int64_t now_s);

}  // namespace causeway::certs
