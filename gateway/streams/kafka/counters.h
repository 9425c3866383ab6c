// What the Kafka connections of one loop have done. Only that loop's thread touches it.
#pragma once

#include <cstdint>

namespace causeway::broker {

struct Counters {
    std::uint64_t requests = 0;
    std::uint64_t bad_requests = 0;  // malformed, unknown or too large; each closed its connection
    std::uint64_t logins_refused = 0;
    std::uint64_t produced_records = 0;  // with those of repeated batches
    std::uint64_t produced_bytes = 0;
    std::uint64_t refused_batches = 0;
    std::uint64_t fetched_bytes = 0;
    std::uint64_t unanswered = 0;   // connections that ended as Ending::kUnanswerable
    std::uint64_t slow_closed = 0;  // connections that ended as Ending::kTooSlow

    Counters& operator+=(const Counters& other) {
        requests += other.requests;
        bad_requests += other.bad_requests;
        logins_refused += other.logins_refused;
        produced_records += other.produced_records;
        produced_bytes += other.produced_bytes;
        refused_batches += other.refused_batches;
        fetched_bytes += other.fetched_bytes;
        unanswered += other.unanswered;
        slow_closed += other.slow_closed;
        return *this;
    }
};

}  // namespace causeway::broker
