#include "rules/destination/times.h"

#include <algorithm>
#include <array>
#include <string>

namespace causeway::rules {

std::optional<absl::Time> time_in_text(std::string_view text) {
    constexpr std::size_t kDateSize = 10;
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
