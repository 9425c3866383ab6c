// A search for the queues that may need a person. It goes through one set after another in slices,
// so that apply never waits long for it. Plain data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace causeway::state {

// Each is the highest of the queue's parts.
struct QueueFigures {
    std::uint64_t age_ms = 0;        // of the oldest message that is not delayed
    std::uint64_t full_percent = 0;  // of the limit that is nearer
    std::uint64_t dead_letters = 0;  // its messages, if dead letters go there
};

struct QueueSurvey {
    static constexpr std::size_t kFoundMax = 32;  // for each of the figures

    QueueFigures from;                           // a queue that reaches one is found; 0: none is
    std::vector<std::string> sink_dead_letters;  // where sinks put what they give up
    // A queue that stands here from the start gets its figures, whatever they are.
    std::map<std::string, QueueFigures> found;
    QueueFigures found_for;  // how many were found for each figure
    std::uint64_t looked_at = 0;
    std::map<std::string, std::uint64_t> outboxes_full_percent;   // by sink, in the fullest set
    std::map<std::uint64_t, std::uint64_t> streams_full_percent;  // by set

    // Of the set at hand.
    SetMs now = 0;
    std::string after;  // where the last slice ended; empty: at the end
};

}  // namespace causeway::state
