#include "cluster/sets/timekeeper.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

// An entry whose date is within this time of the clock counts as recent, and a date that is within
// it needs no immediate correction.
constexpr std::uint64_t kClockToleranceMs = 10'000;
// After a start, a set waits this long for the clocks to agree. It then goes on from its last time
// stamp, and so runs late by the time that it was stopped.
constexpr MonoMs kAgreementWaitMs = 10'000;
// Operators are warned of a correction of this size, for kWarnForMs.
constexpr std::uint64_t kWarnOfCorrectionMs = 60'000;
constexpr SetMs kWarnForMs = 600'000;

std::uint64_t distance_ms(DateMs a, DateMs b) { return std::max(a, b) - std::min(a, b); }

}  // namespace

bool Timekeeper::can_stamp_entries(const ClockReading& clock) const {
    return clock.agreed_date != 0 ||
           (clock.mono_ms - started_at_ >= kAgreementWaitMs && applied_set_time_ != 0);
}

void Timekeeper::observe_applied_state(SetMs time, const Calendar& calendar, std::uint32_t level,
                                       const ClockReading& clock) {
    calendar_ = calendar;
    format_level_ = level;
    if (time > applied_set_time_ &&
        distance_ms(calendar.date(time), clock.agreed_date) <= kClockToleranceMs) {
        set_time_at_boot_ = time - clock.mono_ms;
    }
    applied_set_time_ = std::max(applied_set_time_, time);
}

SetMs Timekeeper::estimate_set_time(const ClockReading& clock) const {
    const SetMs by_clock = clock.agreed_date == 0 ? 0 : clock.agreed_date - calendar_.offset();
    if (!level_has_calendar() || !set_time_at_boot_ || CAUSEWAY_BUG(kCorrectionAges)) {
        return by_clock;
    }
    const SetMs passed = *set_time_at_boot_ + clock.mono_ms;
    return by_clock > passed && by_clock <= passed + kClockToleranceMs ? by_clock : passed;
}

std::optional<SetClock> Timekeeper::correction_for_new_leader(SetMs now,
                                                              const ClockReading& clock) {
    const bool has_run = set_time_at_boot_.has_value();
    set_time_at_boot_ = now - clock.mono_ms;
    date_drifts_since_.reset();
    date_offset_ms_ = calendar_.offset();
    if (!level_has_calendar()) {
        return std::nullopt;
    }
    if (!has_run && clock.agreed_date != 0 &&
        distance_ms(date(now), clock.agreed_date) > kClockToleranceMs + clock.error_ms) {
        date_offset_ms_ = clock.agreed_date - now;
    }
    const bool gap = now >= applied_set_time_ + Calendar::kGapMinMs;
    if (!gap && date_offset_ms_ == calendar_.offset()) {
        return std::nullopt;
    }
    return make_clock_correction(now, gap ? applied_set_time_ : 0);
}

std::optional<SetClock> Timekeeper::correction_if_due(SetMs now, const ClockReading& clock) {
    set_time_at_boot_ = now - clock.mono_ms;
    if (!level_has_calendar()) {
        return std::nullopt;
    }
    const bool differs = clock.agreed_date != 0 && distance_ms(date(now), clock.agreed_date) >
                                                       kDriftToCorrectMsMin + clock.error_ms;
    if (!differs) {
        date_drifts_since_.reset();
    } else if (!date_drifts_since_) {
        date_drifts_since_ = clock.mono_ms;
    } else if (clock.mono_ms - *date_drifts_since_ >= kCorrectDriftAfterMs) {
        date_drifts_since_.reset();
        date_offset_ms_ = clock.agreed_date - now;
        return make_clock_correction(now, 0);
    }
    // A set on a sealed campus ignores the clock correction.
    const bool ignored = date_offset_ms_ != calendar_.offset() &&
                         now >= correction_proposed_at_ + kCorrectDriftAfterMs;
    if (ignored ||
        now >= std::max(applied_set_time_, correction_proposed_at_) + Calendar::kEntryEveryMs) {
        return make_clock_correction(now, 0);
    }
    return std::nullopt;
}

SetClock Timekeeper::make_clock_correction(SetMs now, SetMs stopped_at) {
    correction_proposed_at_ = now;
    return {stopped_at, date_offset_ms_};
}

TimeWarnings Timekeeper::warnings(SetMs now, const ClockReading& clock) const {
    TimeWarnings result;
    if (!level_has_calendar() && clock.agreed_date != 0 &&
        distance_ms(now, clock.agreed_date) >= kWarnOfCorrectionMs) {
        result.date_ahead_of_clock_ms = static_cast<std::int64_t>(now - clock.agreed_date);
    }
    for (std::size_t i = 0; i < calendar_.changes.size(); ++i) {
        const Calendar::Change& change = calendar_.changes[i];
        const std::int64_t step = step_of(calendar_, i);
        if (now < change.at + kWarnForMs &&
            static_cast<std::uint64_t>(std::abs(step)) >= kWarnOfCorrectionMs) {
            result.recent_date_correction_ms = step;
        }
        if (now < calendar_.doubted_until && change.at >= calendar_.doubted_from) {
            result.unconfirmed_jump_ms += change.gap_ms - change.void_ms;
        }
    }
    result.unconfirmed_jump_ms =
        result.unconfirmed_jump_ms >= Calendar::kGapMinMs ? result.unconfirmed_jump_ms : 0;
    return result;
}

}  // namespace causeway::node
