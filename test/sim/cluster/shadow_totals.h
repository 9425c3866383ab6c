// What the devices and apps of shadow_apps.h have reached.
#pragma once

#include <cstdint>

namespace causeway::sim {

struct ShadowTotals {
    std::uint64_t updates = 0;
    std::uint64_t deletions = 0;
    std::uint64_t reads = 0;
    std::uint64_t conflicts = 0;
    std::uint64_t refused = 0;
    std::uint64_t forgeries = 0;
    std::uint64_t coap_responses = 0;
    std::uint64_t coap_repeats = 0;
    std::uint64_t answered = 0;  // commands, as the next three
    std::uint64_t expired = 0;
    std::uint64_t cancelled = 0;
    std::uint64_t replayed = 0;
    std::uint64_t replies_rejected = 0;
    std::uint64_t jobs_finished = 0;
    std::uint64_t jobs_cancelled = 0;

    // With each, how many are wanted in a hundred runs.
    void each_count(auto take) const {
        take("shadows updated", updates, 3'000);
        take("deleted", deletions, 500);
        take("read", reads, 1'000);
        take("conflicts", conflicts, 500);
        take("requests refused", refused, 500);
        take("forgeries denied", forgeries, 100);
        take("responses by CoAP", coap_responses, 500);
        take("repeats by CoAP", coap_repeats, 500);
        take("commands answered", answered, 500);
        take("expired", expired, 500);
        take("cancelled", cancelled, 100);
        take("replayed", replayed, 100);
        take("replies rejected", replies_rejected, 200);
        take("jobs finished", jobs_finished, 50);
        take("jobs cancelled", jobs_cancelled, 10);
    }
};

}  // namespace causeway::sim
