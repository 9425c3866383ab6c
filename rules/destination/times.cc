#include "rules/destination/times.h"

#include <algorithm>
#include <array>
#include <string>

#include <absl/time/civil_time.h>

namespace causeway::rules {
namespace {

// yyyyMMddHHmmss and perhaps SSS, in the years 1970 to 2099.
std::optional<absl::Time> time_of_clock(std::string_view digits) {
    if ((digits.size() != 14 && digits.size() != 17) ||
        digits.find_first_not_of("0123456789") != std::string_view::npos) {
        return std::nullopt;
    }
    const auto part = [digits](std::size_t at, std::size_t count) {
        int value = 0;
        for (const char c : digits.substr(at, count)) {
            value = value * 10 + (c - '0');
        }
        return value;
    };
    // A part that is too large is carried over, and so differs afterwards.
    const absl::CivilSecond clock(part(0, 4), part(4, 2), part(6, 2), part(8, 2), part(10, 2),
                                  part(12, 2));
    if (clock.year() < 1970 || clock.year() > 2099 || clock.month() != part(4, 2) ||
        clock.day() != part(6, 2) || clock.hour() != part(8, 2) || clock.minute() != part(10, 2)) {
        return std::nullopt;
    }
    return absl::FromCivil(clock, absl::UTCTimeZone()) + absl::Milliseconds(part(14, 3));
}

}  // namespace

std::optional<absl::Time> time_in_text(std::string_view text) {
    constexpr std::size_t kDateSize = 10;
    if (const auto clock = time_of_clock(text)) {
        return clock;
    }
    if (text.size() < kDateSize || text[4] != '-') {
        return std::nullopt;
    }
    std::string strict(text);
    if (strict.size() > kDateSize && strict[kDateSize] == ' ') {
        strict[kDateSize] = 'T';
    }
    for (const char* format : {"%Y-%m-%d%ET%H:%M:%E*S%Ez", "%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d"}) {
        if (absl::Time time; absl::ParseTime(format, strict, &time, nullptr)) {
            return time;
        }
    }
    return std::nullopt;
}

TimeUnit time_unit_named(std::string_view name) {
    constexpr std::array<std::string_view, 6> kNames{"none", "s", "ms", "us", "ns", "auto"};
    return static_cast<TimeUnit>((std::ranges::find(kNames, name) - kNames.begin()) %
                                 std::ssize(kNames));
}

bool may_be_clock(std::string_view digits, TimeUnit unit) {
    if (digits.size() == 14 && (digits.starts_with("19") || digits.starts_with("20"))) {
        return !time_of_clock(digits);
    }
    if ((unit != TimeUnit::kNone && unit != TimeUnit::kAuto) ||
        (digits.size() != 8 && digits.size() != 12) || !digits.starts_with('2')) {
        return false;
    }
    const std::string clock(digits);
    return time_of_clock((clock + "000000").substr(0, 14)) || time_of_clock("20" + clock);
}

// Times from 1973 to 5138 have 9 to 11 digits in seconds, and three more in each finer unit.
std::optional<int> power_to_ms(std::int64_t whole_digits, TimeUnit unit) {
    if (unit == TimeUnit::kNone) {
        const bool other = (whole_digits >= 9 && whole_digits <= 11) || whole_digits > 15;
        return other ? std::nullopt : std::optional(0);
    }
    if (unit == TimeUnit::kAuto) {
        return whole_digits <= 11 ? 3 : whole_digits <= 14 ? 0 : whole_digits <= 17 ? -3 : -6;
    }
    return 3 * (static_cast<int>(TimeUnit::kMilliseconds) - static_cast<int>(unit));
}

}  // namespace causeway::rules
