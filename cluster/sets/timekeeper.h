// Keeps the date of one set on the clock that most nodes agree on, and tells a gap from a
// correction (docs/decisions/0084-date-and-age.md). A replica that has seen the set's date agree
// with that clock knows from its boot clock how much time has passed since, so any difference is a
// correction. One that has not must take a clock that is ahead for time that has passed.
// Deterministic; its lane's loop only.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/calendar.h"
#include "core/message/clock.h"

namespace causeway::node {

struct ClockReading {
    MonoMs mono_ms = 0;
    DateMs agreed_date = 0;      // 0: no majority agrees
    std::uint64_t error_ms = 0;  // The agreeing clocks differ from that date by up to this.
};

// All fields are 0 if the set's time is right.
struct TimeWarnings {
    std::int64_t date_ahead_of_clock_ms = 0;  // The set cannot correct this difference.
    std::uint64_t unconfirmed_jump_ms = 0;    // Deletions by age wait after this jump in time.
    std::int64_t recent_date_correction_ms = 0;
};

class Timekeeper {
public:
    // The date is corrected when it is off by this much beyond the clocks' error, for this long.
    static constexpr std::uint64_t kDriftToCorrectMsMin = 2'000;
    static constexpr MonoMs kCorrectDriftAfterMs = 3'000;

    explicit Timekeeper(MonoMs started_at) : started_at_(started_at) {}

    [[nodiscard]] bool can_stamp_entries(const ClockReading& clock) const;
    void observe_applied_state(SetMs time, const Calendar& calendar, std::uint32_t level,
                               const ClockReading& clock);
    [[nodiscard]] const Calendar& calendar() const { return calendar_; }

    // Returns the set time by this node's clocks, for a leader's first stamp, or 0 if unknown.
    [[nodiscard]] SetMs estimate_set_time(const ClockReading& clock) const;
    // Both return the clock correction that the leader must propose first. `now` is its time stamp.
    [[nodiscard]] std::optional<SetClock> correction_for_new_leader(SetMs now,
                                                                    const ClockReading& clock);
    [[nodiscard]] std::optional<SetClock> correction_if_due(SetMs now, const ClockReading& clock);
    // Returns the date at the leader's stamp, with the corrections that it has proposed.
    [[nodiscard]] DateMs date(SetMs now) const { return now + date_offset_ms_; }
    [[nodiscard]] TimeWarnings warnings(SetMs now, const ClockReading& clock) const;

private:
    [[nodiscard]] bool level_has_calendar() const { return format_level_ >= kLevelOfTwoTimes; }
    SetClock make_clock_correction(SetMs now, SetMs stopped_at);

    MonoMs started_at_;
    Calendar calendar_;
    std::uint32_t format_level_ = 0;
    SetMs applied_set_time_ = 0;
    SetMs correction_proposed_at_ = 0;
    std::uint64_t date_offset_ms_ = 0;
    // Set time minus the boot clock, as of the last entry that was seen when it was new.
    std::optional<std::uint64_t> set_time_at_boot_;
    std::optional<MonoMs> date_drifts_since_;
};

}  // namespace causeway::node
