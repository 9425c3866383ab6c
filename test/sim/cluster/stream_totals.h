// What the apps of stream_apps.h have reached.
#pragma once

#include <cstdint>

namespace causeway::sim {

struct StreamTotals {
    std::uint64_t produced = 0;
    std::uint64_t sent_again = 0;  // batches
    std::uint64_t refused_full = 0;
    std::uint64_t fetched = 0;
    std::uint64_t out_of_range = 0;
    std::uint64_t assignments = 0;
    std::uint64_t commits = 0;
    std::uint64_t commits_refused = 0;
    std::uint64_t deletions = 0;
    // Records, as the sets count them.
    std::uint64_t routed = 0;
    std::uint64_t forwarded = 0;
    std::uint64_t dropped = 0;
    std::uint64_t expired = 0;
    std::uint64_t compacted = 0;

    // With each, how many are wanted in a hundred runs.
    void each_count(auto take) const {
        take("records produced", produced, 10'000);
        take("batches sent again", sent_again, 2'000);
        take("batches refused by a full set", refused_full, 100);
        take("records fetched", fetched, 20'000);
        take("fetches out of range", out_of_range, 200);
        take("assignments", assignments, 300);
        take("commits", commits, 500);
        take("commits refused", commits_refused, 50);
        take("streams deleted", deletions, 200);
        take("records routed", routed, 10'000);
        take("records forwarded", forwarded, 3'000);
        take("records dropped with their stream", dropped, 10);
        take("records expired", expired, 2'000);
        take("records compacted", compacted, 1'000);
    }
};

}  // namespace causeway::sim
