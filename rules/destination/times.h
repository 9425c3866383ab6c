// Times as rules give them to destinations. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <absl/time/time.h>

namespace causeway::rules {

// RFC 3339, also with a blank for its T, without its zone or without its time of day. The zone is
// then UTC. The digits of a clock, as in 20260701120000 with or without milliseconds, are such a
// time too, since in no unit they count to a plausible one. A server's own reading would also take
// "now", and guess at "1/2/3".
[[nodiscard]] std::optional<absl::Time> time_in_text(std::string_view text);

// The setting "time_unit". With kAuto, the size of a number tells its unit.
enum class TimeUnit : std::uint8_t {
    kNone,
    kSeconds,
    kMilliseconds,
    kMicroseconds,
    kNanoseconds,
    kAuto
};
[[nodiscard]] TimeUnit time_unit_named(std::string_view name);

// Whether a number for which no unit is named may as well be a short clock: 20260701, 202607011200
// or 260701120000. Counted from 1970, those lie before 1980. It is also true for a full clock
// that shows no time, such as 20260000000000.
[[nodiscard]] bool may_be_clock(std::string_view digits, TimeUnit unit);
inline constexpr std::string_view kMayBeClock =
    "may be the digits of a date, which time_to_epoch(str(x), format) reads";

// The power of ten that makes milliseconds of a time since 1970 with so many digits before its
// point. Nothing: without a unit it is taken for milliseconds, but it looks like another unit.
[[nodiscard]] std::optional<int> power_to_ms(std::int64_t whole_digits, TimeUnit unit);
inline constexpr std::string_view kNeedsTimeUnit =
    R"(is implausible as milliseconds since 1970, so the sink needs a "time_unit")";

}  // namespace causeway::rules
