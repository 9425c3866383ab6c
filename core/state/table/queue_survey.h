// A search for the queues, inboxes, peer channels and losses that may need an operator. It goes
// through one set after another in slices, so that apply never waits long for it. Plain data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/message/losses.h"
#include "core/state/table/expiries.h"

namespace causeway::state {

// Each figure is the highest among the queue's parts.
struct QueueFigures {
    std::uint64_t age_ms = 0;        // of the oldest message that is not delayed
    std::uint64_t full_percent = 0;  // of the limit that is nearer
    std::uint64_t dead_letters = 0;  // its messages, if dead letters go there
    std::uint64_t parked = 0;        // its messages, if it is a parking queue
};

// The figures of a peer channel, which carries numbered items from one set to another.
struct PeerChannelFigures {
    std::uint64_t newest = 0;  // the number of the newest item
    std::uint64_t acked = 0;   // the other set has applied the items up to this number
    std::uint64_t items = 0;
    std::uint64_t bytes = 0;
    std::uint64_t age_ms = 0;  // of the oldest item; only a series of surveys can tell it
};

struct AbandonedSessions {
    static constexpr std::uint64_t kCountedMax = 10'000;
    static constexpr std::size_t kNamedMax = 3;

    std::uint64_t sessions = 0;
    std::vector<std::string> longest_absent{};  // their client ids
    std::uint64_t absent_ms = 0;                // of the first
};

struct SetFigures {
    Losses losses{};
    std::map<std::uint64_t, PeerChannelFigures> peer_channels{};  // by the receiving set
    std::uint64_t ways_full_percent = 0;
    std::uint64_t parking_full_percent = 0;
    SetMs now = 0;
    Expiries expiries{};
    AbandonedSessions abandoned{};
};
using FiguresBySet = std::map<std::uint64_t, SetFigures>;

constexpr std::uint64_t percent_full(std::uint64_t used, std::uint64_t max) {
    return used >= max ? 100 : used * 100 / max;
}

struct QueueSurvey {
    static constexpr std::size_t kFoundMax = 32;  // for each of the figures

    QueueFigures from;                           // thresholds for finding a queue; 0: unused
    std::vector<std::string> sink_dead_letters;  // where sinks put what they give up
    // A queue that is listed here from the start gets its figures, even below the thresholds.
    std::map<std::string, QueueFigures> found;
    QueueFigures found_for;  // how many were found for each figure
    std::uint64_t looked_at = 0;
    std::map<std::string, std::uint64_t> outboxes_full_percent;   // by sink, in the fullest set
    std::map<std::uint64_t, std::uint64_t> streams_full_percent;  // by set
    std::uint64_t inboxes_from_percent = 0;  // an inbox that is this full is found; 0: none is
    std::map<std::string, std::uint64_t> inboxes_full_percent;  // the fullest, by client id
    FiguresBySet sets;
    std::map<std::string, std::string> stopped_jobs;  // their reasons, by name

    // The remaining members record the progress in the set that is being surveyed.
    std::uint64_t set = 0;
    SetMs now = 0;
    std::string after;         // the queue where the last slice ended; empty: at the end
    std::string after_client;  // where the last slice ended in the inboxes, which come first

    [[nodiscard]] bool set_is_done() const { return after.empty() && after_client.empty(); }
};

}  // namespace causeway::state
