#include "cluster/sets/timekeeper.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

// An entry whose date is this close to the clock is new, and a clock this close needs no correction
// at once.
constexpr std::uint64_t kCloseMs = 10'000;
// After a start, a set waits this long for the clocks to agree. It then goes on from its last time
// stamp, and so runs late by the time that it was stopped.
constexpr MonoMs kAgreementWaitMs = 10'000;
// Operators are warned of a correction of this size, for kWarnForMs.
constexpr std::uint64_t kWarnStepMs = 60'000;
constexpr SetMs kWarnForMs = 600'000;

std::uint64_t distance_of(DateMs a, DateMs b) { return std::max(a, b) - std::min(a, b); }

}  // namespace

bool Timekeeper::knows_time(const ClockReading& clock) const {
    return clock.agreed != 0 || (clock.mono_ms - started_at_ >= kAgreementWaitMs && time_ != 0);
}

void Timekeeper::observe(SetMs time, const Calendar& calendar, std::uint32_t level,
                         const ClockReading& clock) {
    calendar_ = calendar;
    level_ = level;
    if (time > time_ && distance_of(calendar.date(time), clock.agreed) <= kCloseMs) {
        time_at_boot_ = time - clock.mono_ms;
    }
    time_ = std::max(time_, time);
}

SetMs Timekeeper::estimate(const ClockReading& clock) const {
    const SetMs by_clock = clock.agreed == 0 ? 0 : clock.agreed - calendar_.offset();
    if (!keeps_calendar() || !time_at_boot_ || CAUSEWAY_BUG(kCorrectionAges)) {
        return by_clock;
    }
    const SetMs passed = *time_at_boot_ + clock.mono_ms;
    return by_clock > passed && by_clock <= passed + kCloseMs ? by_clock : passed;
}

std::optional<SetClock> Timekeeper::begin_to_lead(SetMs now, const ClockReading& clock) {
    const bool has_run = time_at_boot_.has_value();
    time_at_boot_ = now - clock.mono_ms;
    differs_since_.reset();
    offset_ = calendar_.offset();
    if (!keeps_calendar()) {
        return std::nullopt;
    }
    if (!has_run && clock.agreed != 0 &&
        distance_of(date(now), clock.agreed) > kCloseMs + clock.error_ms) {
        offset_ = clock.agreed - now;
    }
    const bool gap = now >= time_ + Calendar::kGapMinMs;
    if (!gap && offset_ == calendar_.offset()) {
        return std::nullopt;
    }
    return propose(now, gap ? time_ : 0);
}

std::optional<SetClock> Timekeeper::tick(SetMs now, const ClockReading& clock) {
    time_at_boot_ = now - clock.mono_ms;
    if (!keeps_calendar()) {
        return std::nullopt;
    }
    const bool differs =
        clock.agreed != 0 && distance_of(date(now), clock.agreed) > kDriftMinMs + clock.error_ms;
    if (!differs) {
        differs_since_.reset();
    } else if (!differs_since_) {
        differs_since_ = clock.mono_ms;
    } else if (clock.mono_ms - *differs_since_ >= kDriftLastsMs) {
        differs_since_.reset();
        offset_ = clock.agreed - now;
        return propose(now, 0);
    }
    // A set that is sealed ignores the command.
    const bool ignored = offset_ != calendar_.offset() && now >= proposed_at_ + kDriftLastsMs;
    if (ignored || now >= std::max(time_, proposed_at_) + Calendar::kEntryEveryMs) {
        return propose(now, 0);
    }
    return std::nullopt;
}

SetClock Timekeeper::propose(SetMs now, SetMs stopped_at) {
    proposed_at_ = now;
    return {stopped_at, offset_};
}

TimeWarnings Timekeeper::warnings(SetMs now, const ClockReading& clock) const {
    TimeWarnings result;
    if (!keeps_calendar() && clock.agreed != 0 && distance_of(now, clock.agreed) >= kWarnStepMs) {
        result.ahead_ms = static_cast<std::int64_t>(now - clock.agreed);
    }
    for (std::size_t i = 0; i < calendar_.changes.size(); ++i) {
        const Calendar::Change& change = calendar_.changes[i];
        const std::int64_t step = step_of(calendar_, i);
        if (now < change.at + kWarnForMs &&
            static_cast<std::uint64_t>(std::abs(step)) >= kWarnStepMs) {
            result.stepped_ms = step;
        }
        if (now < calendar_.doubted_until && change.at >= calendar_.doubted_from) {
            result.unconfirmed_gap_ms += change.gap_ms - change.void_ms;
        }
    }
    result.unconfirmed_gap_ms =
        result.unconfirmed_gap_ms >= Calendar::kGapMinMs ? result.unconfirmed_gap_ms : 0;
    return result;
}

}  // namespace causeway::node
