// What a node's pusher has done since its start, for the metrics.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace causeway::push {

struct Status {
    std::uint64_t delivered = 0;
    std::uint64_t failed = 0;
    // Check-backs, by what the producer said.
    std::uint64_t commits = 0;
    std::uint64_t rollbacks = 0;
    std::uint64_t undecided = 0;
    std::uint64_t checks_failed = 0;
    std::uint64_t unrecorded = 0;  // pushes and check-backs whose outcome was not confirmed
    std::uint64_t in_flight = 0;
    std::set<std::string> failing;  // queues with an endpoint whose last request failed
};

}  // namespace causeway::push
