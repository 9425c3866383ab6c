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
struct QueueAlarmFigures {
    std::uint64_t age_ms = 0;        // The oldest message that is not delayed has this age.
    std::uint64_t full_percent = 0;  // The nearer of the two limits counts.
    std::uint64_t dead_letters = 0;  // A dead-letter queue has so many messages.
    std::uint64_t parked = 0;        // A parking queue has so many messages.
};

struct PeerChannelFigures {
    std::uint64_t last_item_number = 0;
    std::uint64_t last_acknowledged_number = 0;
    std::uint64_t items = 0;
    std::uint64_t bytes = 0;
    std::uint64_t age_ms = 0;  // Only a series of surveys can tell the age of the oldest item.
};

struct AbandonedSessionsSummary {
    static constexpr std::uint64_t kCountMax = 10'000;
    static constexpr std::size_t kClientIdsMax = 3;

    std::uint64_t sessions = 0;
    std::vector<std::string> longest_offline_client_ids{};
    std::uint64_t longest_offline_ms = 0;
};

struct SetAlarmFigures {
    Losses losses{};
    std::map<std::uint64_t, PeerChannelFigures> peer_channels{};  // by the receiving set
    std::uint64_t peer_channels_full_percent = 0;
    std::uint64_t parking_full_percent = 0;
    SetMs now = 0;
    RecentExpiries expiries{};
    AbandonedSessionsSummary abandoned{};
};
using AlarmFiguresBySet = std::map<std::uint64_t, SetAlarmFigures>;

constexpr std::uint64_t percent_full(std::uint64_t used, std::uint64_t max) {
    return used >= max ? 100 : used * 100 / max;
}

struct AlarmSurvey {
    static constexpr std::size_t kReportedPerFigureMax = 32;  // Each figure lists at most so many.

    QueueAlarmFigures queue_thresholds;  // A threshold of 0 finds no queue.
    std::vector<std::string> sink_dead_letter_queues;
    // A queue that is listed here from the start gets its figures, even below the thresholds.
    std::map<std::string, QueueAlarmFigures> figures_by_reported_queue;
    QueueAlarmFigures queues_over_threshold;
    std::uint64_t scanned_queue_count = 0;
    // Each sink has the figure of its fullest outbox in any set.
    std::map<std::string, std::uint64_t> outboxes_full_percent;
    std::map<std::uint64_t, std::uint64_t> streams_full_percent;  // The key is a set's id.
    // An inbox that is this full is found. 0 finds none.
    std::uint64_t inbox_threshold_percent = 0;
    // This map has the fullest inboxes, by client id.
    std::map<std::string, std::uint64_t> inboxes_full_percent;
    AlarmFiguresBySet sets;
    std::map<std::string, std::string> stop_reason_by_job;

    // The remaining members record the progress in the set that is being surveyed.
    std::uint64_t current_set = 0;
    SetMs now = 0;
    std::string queue_cursor;  // The last slice ended at this queue. It is empty at the end.
    // The last slice ended at this client id. Inboxes come before queues.
    std::string inbox_cursor;

    [[nodiscard]] bool is_current_set_surveyed() const {
        return queue_cursor.empty() && inbox_cursor.empty();
    }
};

}  // namespace causeway::state
