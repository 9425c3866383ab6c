// The section "alarms" of the configuration (docs/reference/configuration.md).
#pragma once

#include <cstdint>

namespace causeway::alarms {

// Large because it has one member for each key of the section.
struct Options {
    std::uint64_t interval_ms = 5'000;
    std::uint64_t raise_after_ms = 30'000;
    std::uint64_t clear_after_ms = 60'000;
    // Thresholds. One that is 0 is never reached.
    std::uint64_t disk_free_bytes = 2ULL << 30;  // beyond the reserve
    std::uint64_t backlog_room_ms = 86'400'000;
    std::uint64_t fsync_ms = 250;
    std::uint64_t certificate_days = 14;
    std::uint64_t refusals_per_minute = 600;
    std::uint64_t clocks_apart_ms = 5'000;
    std::uint64_t lag_entries = 5'000;
    std::uint64_t backlog_age_ms = 3'600'000;
    std::uint64_t queue_full_percent = 80;
    std::uint64_t dead_letters = 1;
    std::uint64_t expired_for_ms = 86'400'000;
    std::uint64_t abandoned_sessions = 1;
    std::uint64_t group_lag_records = 100'000;
    std::uint64_t streams_full_percent = 80;
    std::uint64_t budget_full_percent = 80;  // also of a quota
    std::uint64_t growth_stuck_ms = 300'000;
    std::uint64_t campus_lag_ms = 30'000;
    std::uint64_t inbox_full_percent = 50;
    std::uint64_t ways_full_percent = 50;
    std::uint64_t way_age_ms = 60'000;
};

}  // namespace causeway::alarms
