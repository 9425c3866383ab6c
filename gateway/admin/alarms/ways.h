// The ages and the metrics of the peer channels between sets. Items carry no time, so their age is
// counted from the survey that first saw them. An age is never too high, and begins anew with a new
// leader. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/state/table/queue_survey.h"

namespace causeway::alarms {

class WayAges {
public:
    // Effect: sets the age of each peer channel, and forgets those that are empty or not in `sets`.
    void judge(state::AlarmFiguresBySet& sets, MonoMs now);

private:
    struct Seen {
        std::uint64_t newest = 0;
        MonoMs at = 0;
    };
    // The key is the sending and the receiving set. The oldest sighting comes first.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<Seen>> seen_;
};

// Returns the length, bytes and age of each peer channel in the Prometheus text format.
[[nodiscard]] std::string way_metrics(const state::AlarmFiguresBySet& sets);

}  // namespace causeway::alarms
